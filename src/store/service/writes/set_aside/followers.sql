-- The rows of some streams that could be set aside, and those that are set aside but have the wrong schedule. Each has
-- the time until which the rows ahead of it block it, if they do. The last rows come first.
WITH line AS (
    SELECT r.id, r.stream_id, r.place, r.scheduled_for, could_be_claimed(r) AS is_due,
           has_aside_mark(r) AND is_scheduled_ahead(r) AS is_set_aside,
           max(r.scheduled_for) FILTER (WHERE is_scheduled_ahead(r) AND NOT has_aside_mark(r)) OVER ahead AS until
    FROM {table} AS r
    WHERE r.stream_id = ANY (ARRAY(
        SELECT DISTINCT b.stream_id FROM {table} AS b WHERE b.stream_id = ANY ($streams) AND b.scheduled_for > now()
        ORDER BY b.stream_id
    ))
    WINDOW ahead AS (
        PARTITION BY r.stream_id, r.perspective_name ORDER BY r.place GROUPS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING
    )
)
SELECT l.id, l.stream_id, l.is_set_aside, aside_schedule(l.until) AS until
FROM line AS l
WHERE l.is_due AND l.until IS NOT NULL OR l.is_set_aside AND aside_schedule(l.until) IS DISTINCT FROM aside_schedule(l.scheduled_for)
ORDER BY l.stream_id, l.place DESC
