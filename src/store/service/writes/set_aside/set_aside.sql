-- Sets due rows aside, and returns their ids. It never waits for a lock.
--
-- The row that they wait for is locked too. Otherwise another change could release it without seeing them.
WITH follower AS MATERIALIZED (
    SELECT * FROM unnest($ids::uuid[], $streams::uuid[], $schedules::timestamptz[]) AS f (id, stream_id, until)
), blocker AS MATERIALIZED (
    SELECT wait.stream_id, wait.until
    FROM (SELECT DISTINCT f.stream_id, f.until FROM follower AS f) AS wait
    CROSS JOIN LATERAL (
        SELECT FROM {table} AS b
        WHERE b.stream_id = wait.stream_id AND b.scheduled_for = wait.until AND NOT has_aside_mark(b)
        LIMIT 1
        FOR SHARE SKIP LOCKED
    ) AS b
), locked AS MATERIALIZED (
    SELECT f.id, f.until
    FROM (SELECT * FROM follower AS f WHERE (f.stream_id, f.until) IN (SELECT * FROM blocker) OFFSET 0) AS f
    CROSS JOIN LATERAL (
        SELECT FROM {table} AS w WHERE w.{key} = f.id AND could_be_claimed(w) FOR NO KEY UPDATE SKIP LOCKED
    ) AS w
)
UPDATE {table} AS w SET scheduled_for = locked.until, instance_id = NULL, lease_expiry = aside_mark()
FROM locked
WHERE w.{key} = locked.id
RETURNING locked.id
