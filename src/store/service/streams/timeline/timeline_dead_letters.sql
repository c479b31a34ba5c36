-- Places dead letters in their streams' timelines. A projection's is placed by its event. Others use the timestamp in a
-- time-ordered message id, which approximates the row's creation, or else the time of dead-lettering.
SELECT placed.*, NULL::bigint AS position, 0::bigint AS before
FROM (
    SELECT coalesce(d.stream_id, d.sent_stream_id) AS stream_id,
           CASE d.source_table WHEN 'wh_outbox' THEN 1 WHEN 'wh_perspective_events' THEN 3 ELSE 2 END AS place,
           coalesce(CASE d.source_table WHEN 'wh_perspective_events' THEN d.perspective_name END, '') COLLATE "C" AS perspective,
           CASE
               WHEN d.source_table = 'wh_perspective_events' THEN '-infinity'::timestamptz
               WHEN substr(d.source_id::text, 15, 1) = '7' THEN to_timestamp(
                   ('x' || left(replace(d.source_id::text, '-', ''), 12))::bit(48)::bigint / 1000.0)
               ELSE d.dead_lettered_at
           END AS at,
           CASE
               WHEN d.source_table = 'wh_perspective_events' AND d.envelope ->> 'event_id' ~* '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$'
               THEN (d.envelope ->> 'event_id')::uuid
               ELSE d.source_id
           END AS tie,
           d.source_id AS message_id, d.dead_letter_id
    FROM (
        SELECT * FROM dead_letters_as_sent AS d WHERE d.stream_id = ANY ($streams)
        UNION ALL
        SELECT * FROM streamless_letters AS d WHERE d.sent_stream_id = ANY ($streams)
    ) AS d
) AS placed
WHERE ($only_messages::uuid[] IS NULL OR message_id = ANY ($only_messages))
  AND ($after_stream::uuid IS NULL
       OR (stream_id, place, perspective, at, tie, dead_letter_id)
           > ($after_stream, $after_place, $after_projection, $after_time, $after_tie, $after_dead_letter)
       OR ($inclusive AND (stream_id, place, perspective, at, tie, dead_letter_id)
           = ($after_stream, $after_place, $after_projection, $after_time, $after_tie, $after_dead_letter)))
ORDER BY stream_id, place, perspective, at, tie, dead_letter_id
LIMIT $limit
