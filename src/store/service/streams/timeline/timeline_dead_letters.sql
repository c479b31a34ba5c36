-- Places dead letters in their streams' timelines. A projection's is placed by its event. Others are placed by the
-- time of their emission, which approximates the row's creation, or else by the time of dead-lettering.
WITH letter AS (
    SELECT coalesce(d.stream_id, d.sent_stream_id) AS stream_id, d.dead_letter_id, d.source_table, d.source_id,
           d.perspective_name, d.dead_lettered_at, letter_emission_columns(d)
    FROM (
        SELECT * FROM dead_letters_as_sent AS d WHERE d.stream_id = ANY ($streams)
        UNION ALL
        SELECT * FROM streamless_letters AS d WHERE d.sent_stream_id = ANY ($streams)
    ) AS d
)
SELECT placed.*, NULL::bigint AS position, 0::bigint AS before
FROM (
    SELECT d.stream_id,
           CASE d.source_table WHEN 'wh_outbox' THEN 1 WHEN 'wh_perspective_events' THEN 3 ELSE 2 END AS place,
           coalesce(CASE WHEN is_projection_item(d) THEN d.perspective_name END, '') COLLATE "C" AS perspective,
           CASE WHEN is_projection_item(d) THEN '-infinity'::timestamptz ELSE coalesce(d.ordering_time, d.dead_lettered_at)
           END AS at,
           -- Unlike the rank, the version stays the same from one page to the next.
           coalesce(d.version, 2147483647)::bigint AS sequence,
           coalesce(d.ordering_id, d.source_id) AS tie,
           d.source_id AS message_id, d.dead_letter_id
    FROM in_emission_order(letter) AS d
) AS placed
WHERE ($only_messages::uuid[] IS NULL OR message_id = ANY ($only_messages))
  AND ($after_stream::uuid IS NULL OR comes_after(
      (stream_id, place, perspective, at, sequence, tie, dead_letter_id),
      ($after_stream, $after_place, $after_projection, $after_time, $after_sequence, $after_tie, $after_dead_letter),
      $inclusive
  ))
ORDER BY stream_id, place, perspective, at, sequence, tie, dead_letter_id
LIMIT $limit
