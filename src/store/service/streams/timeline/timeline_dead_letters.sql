-- Places dead letters in their streams' timelines. A projection's is placed by its event. Others use the timestamp in a
-- time-ordered message id, which approximates the row's creation, or else the time of dead-lettering.
SELECT placed.*, NULL::bigint AS position, 0::bigint AS before
FROM (
    SELECT coalesce(d.stream_id, d.sent_stream_id) AS stream_id,
           CASE d.source_table WHEN 'wh_outbox' THEN 1 WHEN 'wh_perspective_events' THEN 3 ELSE 2 END AS place,
           coalesce(CASE WHEN is_projection_item(d) THEN d.perspective_name END, '') COLLATE "C" AS perspective,
           CASE
               WHEN is_projection_item(d) THEN '-infinity'::timestamptz
               WHEN is_uuid_v7(d.source_id) THEN time_of_uuid(d.source_id)
               ELSE d.dead_lettered_at
           END AS at,
           coalesce(projected_event_of(d), d.source_id) AS tie,
           d.source_id AS message_id, d.dead_letter_id
    FROM (
        SELECT * FROM dead_letters_as_sent AS d WHERE d.stream_id = ANY ($streams)
        UNION ALL
        SELECT * FROM streamless_letters AS d WHERE d.sent_stream_id = ANY ($streams)
    ) AS d
) AS placed
WHERE ($only_messages::uuid[] IS NULL OR message_id = ANY ($only_messages))
  AND ($after_stream::uuid IS NULL OR comes_after(
      (stream_id, place, perspective, at, tie, dead_letter_id),
      ($after_stream, $after_place, $after_projection, $after_time, $after_tie, $after_dead_letter),
      $inclusive
  ))
ORDER BY stream_id, place, perspective, at, tie, dead_letter_id
LIMIT $limit
