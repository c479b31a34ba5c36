-- Reads a stream's items for each perspective, in the claim's order (facts §4). "before" counts the earlier blocking items.
-- One that is set aside counts only if it outlasts all that are ahead of it, because it otherwise returns with them.
WITH item AS (
    SELECT w.perspective_name::text, w.event_work_id, item_place(w) AS place, w.created_at, w.processed_at IS NULL AS open,
           item_blocks(w) AND (has_aside_mark(w) AND w.scheduled_for <= max(w.scheduled_for) OVER (
               PARTITION BY w.perspective_name ORDER BY item_place(w) ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING
           )) IS NOT TRUE AS blocks
    FROM perspective_rows AS w
    WHERE w.stream_id = $stream
), placed AS (
    SELECT item.*,
           count(*) FILTER (WHERE blocks) OVER (PARTITION BY perspective_name ORDER BY place)
               - blocks::int AS before
    FROM item
)
SELECT
    'wh_perspective_events' AS source_table, perspective_name,
    count(*) FILTER (WHERE open) AS waiting,
    count(*) FILTER (WHERE blocks) AS blockers,
    count(*) FILTER (WHERE open AND before > 0) AS followers,
    count(*) FILTER (WHERE open AND before = 1 AND NOT blocks) AS freed,
    min(created_at) FILTER (WHERE open AND before > 0) AS oldest_follower_at,
    count(*) FILTER (WHERE open AND before = 0 AND NOT blocks) AS ahead,
    (array_agg(event_work_id ORDER BY place) FILTER (WHERE blocks))[:$max_ids]
        || (array_agg(event_work_id ORDER BY place) FILTER (WHERE open))[:$max_ids] AS ids
FROM placed
GROUP BY perspective_name
HAVING bool_or(open) OR bool_or(blocks)
ORDER BY perspective_name
