-- The projection items of streams in the order in which they are applied. "before" is as in perspective_lanes.sql.
SELECT placed.stream_id, 3 AS place, placed.perspective, placed.at, placed.sequence, placed.tie,
       placed.message_id, nil_uuid() AS dead_letter_id, placed.position, placed.before
FROM (
    SELECT item.*,
           CASE WHEN open THEN count(*) FILTER (WHERE open) OVER (PARTITION BY stream_id, perspective ORDER BY sequence, tie) END
               AS position,
           count(*) FILTER (WHERE blocks) OVER in_claims - blocks::int AS before
    FROM (
        SELECT w.stream_id, w.perspective_name::text COLLATE "C" AS perspective, '-infinity'::timestamptz AS at, w.event_id AS tie,
               w.event_work_id AS message_id, w.processed_at IS NULL AS open,
               coalesce(CASE WHEN orders_by_version() THEN version_of(w.event_id) END, 2147483647)::bigint AS sequence,
               item_blocks(w) AS blocks, item_place(w) AS claim_place
        FROM perspective_rows AS w
        WHERE w.stream_id = ANY ($streams)
    ) AS item
    WINDOW in_claims AS (PARTITION BY stream_id, perspective ORDER BY claim_place)
) AS placed
WHERE ($only_messages::uuid[] IS NULL OR message_id = ANY ($only_messages))
  AND ($after_stream::uuid IS NULL OR comes_after(
      (stream_id, 3, perspective, at, sequence, tie, nil_uuid()),
      ($after_stream, $after_place, $after_projection, $after_time, $after_sequence, $after_tie, $after_dead_letter),
      $inclusive
  ))
ORDER BY stream_id, perspective, sequence, tie
LIMIT $limit
