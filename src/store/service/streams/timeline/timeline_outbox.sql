-- The outbox rows of streams in order; "before" counts the rows that block one (see outbox_lane.sql).
-- $1 streams  $2 ids to show (null: all)  $3 limit  $4.. after: $4 stream  $5 place  $6 perspective  $7 time  $8 id
-- $9 dead letter  $10 inclusive  $11 only the rows that idx_outbox_stream_run finds
SELECT placed.stream_id, 1 AS place, '' AS perspective, placed.at, placed.tie, placed.message_id,
       '00000000-0000-0000-0000-000000000000'::uuid AS dead_letter_id, placed.position, placed.before
FROM (
    SELECT item.*,
           CASE WHEN open THEN count(*) FILTER (WHERE open) OVER (PARTITION BY stream_id ORDER BY at, tie) END AS position,
           count(*) FILTER (WHERE blocks) OVER (PARTITION BY stream_id ORDER BY at)
               - count(*) FILTER (WHERE blocks) OVER (PARTITION BY stream_id, at) AS before
    FROM (
        SELECT w.stream_id, w.created_at AS at, w.message_id AS tie, w.message_id, w.processed_at IS NULL AS open,
               coalesce(w.scheduled_for > now() AND w.processed_at IS NULL AND w.coalesce_group IS NULL, false) AS blocks
        FROM outbox_rows AS w
        WHERE w.stream_id = ANY ($1)
          AND (NOT $11 OR w.processed_at IS NULL AND w.published_at IS NULL AND w.coalesce_group IS NULL)
    ) AS item
) AS placed
WHERE ($2::uuid[] IS NULL OR message_id = ANY ($2))
  AND ($4::uuid IS NULL
       OR (stream_id, 1, '', at, tie, '00000000-0000-0000-0000-000000000000'::uuid) > ($4, $5, $6, $7, $8, $9)
       OR ($10 AND (stream_id, 1, '', at, tie, '00000000-0000-0000-0000-000000000000'::uuid) = ($4, $5, $6, $7, $8, $9)))
ORDER BY stream_id, at, tie
LIMIT $3
