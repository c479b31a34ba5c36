-- The outbox rows of streams in order; "before" counts the rows that block one (see outbox_lane.sql).
SELECT placed.stream_id, 1 AS place, '' AS perspective, placed.at, placed.sequence, placed.tie, placed.message_id,
       nil_uuid() AS dead_letter_id, placed.position, placed.before
FROM (
    SELECT item.*,
           CASE WHEN open THEN count(*) FILTER (WHERE open) OVER (PARTITION BY stream_id ORDER BY at, sequence, tie) END
               AS position,
           CASE WHEN is_timer THEN 0 ELSE count(*) FILTER (WHERE blocks) OVER (
               PARTITION BY stream_id ORDER BY in_claims GROUPS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING
           ) END AS before
    FROM (
        SELECT w.stream_id, w.created_at AS at, position_of(w) AS sequence,
               w.message_id AS tie, w.message_id, w.processed_at IS NULL AS open, outbox_place(w) AS in_claims,
               is_timer(w) AS is_timer,
               coalesce(outbox_row_blocks(w) AND w.processed_at IS NULL AND w.coalesce_group IS NULL, false) AS blocks
        FROM outbox_rows AS w
        WHERE w.stream_id = ANY ($streams)
          AND (NOT $only_indexed OR w.processed_at IS NULL AND w.published_at IS NULL)
    ) AS item
) AS placed
WHERE ($only_messages::uuid[] IS NULL OR message_id = ANY ($only_messages))
  AND ($after_stream::uuid IS NULL OR comes_after(
      (stream_id, 1, '', at, sequence, tie, nil_uuid()),
      ($after_stream, $after_place, $after_projection, $after_time, $after_sequence, $after_tie, $after_dead_letter),
      $inclusive
  ))
ORDER BY stream_id, at, sequence, tie
LIMIT $limit
