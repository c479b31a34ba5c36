-- The inbox rows of streams in order, with the messages that wait for a lock. Only the rows of one line wait for each
-- other (facts §4).
SELECT placed.stream_id, 2 AS place, '' AS perspective, placed.at, 0::bigint AS sequence, placed.delivery, placed.tie,
       placed.message_id, nil_uuid() AS dead_letter_id, placed.position, placed.before
FROM (
    SELECT item.*,
           CASE WHEN open THEN count(*) FILTER (WHERE open) OVER (PARTITION BY stream_id ORDER BY at, delivery, tie) END
               AS position,
           CASE WHEN line IS NOT NULL THEN count(*) FILTER (WHERE blocks) OVER (
               PARTITION BY stream_id, line ORDER BY at, delivery, tie ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING
           ) ELSE 0 END AS before
    FROM (
        SELECT w.stream_id, w.received_at AS at, w.message_id AS tie, w.message_id, w.processed_at IS NULL AS open,
               CASE WHEN w.processed_at IS NULL THEN inbox_line_of(w) END AS line,
               inbox_row_blocks(w) AS blocks, place_in_delivery(w.message_id) AS delivery
        FROM inbox_rows AS w
        WHERE w.stream_id = ANY ($streams)
        UNION ALL
        SELECT w.stream_id, coalesce((w.parked_message #>> '{inbox_row,received_at}')::timestamptz, w.requested_at),
               w.parked_message_id, w.parked_message_id, true, NULL, false, ''
        FROM lock_waiters AS w
        WHERE w.stream_id = ANY ($streams) AND w.parked_message_id IS NOT NULL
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
