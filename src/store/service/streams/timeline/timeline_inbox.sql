-- The inbox rows of streams in order. Only unstored events wait for each other (facts §4).
SELECT placed.stream_id, 2 AS place, '' AS perspective, placed.at, 0::bigint AS sequence, placed.delivery, placed.tie,
       placed.message_id, nil_uuid() AS dead_letter_id, placed.position, placed.before
FROM (
    SELECT item.*,
           CASE WHEN open THEN count(*) FILTER (WHERE open) OVER (PARTITION BY stream_id ORDER BY at, delivery, tie) END
               AS position,
           CASE WHEN in_line THEN count(*) FILTER (WHERE in_line AND blocks) OVER (
               PARTITION BY stream_id ORDER BY at, delivery, tie ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING
           ) ELSE 0 END AS before
    FROM (
        SELECT w.stream_id, w.received_at AS at, w.message_id AS tie, w.message_id, w.processed_at IS NULL AS open,
               w.processed_at IS NULL AND w.is_unstored AS in_line,
               event_blocks(w) AS blocks, place_in_delivery(w.message_id) AS delivery
        FROM inbox_rows AS w
        WHERE w.stream_id = ANY ($streams)
    ) AS item
) AS placed
WHERE ($only_messages::uuid[] IS NULL OR message_id = ANY ($only_messages))
  AND ($after_stream::uuid IS NULL OR comes_after(
      (stream_id, 2, '', at, 0::bigint, delivery, tie, nil_uuid()),
      ($after_stream, $after_place, $after_projection, $after_time, $after_sequence, $after_delivery::text, $after_tie,
       $after_dead_letter),
      $inclusive
  ))
ORDER BY stream_id, at, delivery, tie
LIMIT $limit
