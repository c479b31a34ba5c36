-- Locks the rows that still have the given schedules, and returns their ids. It never waits for a lock. A row that is
-- about to be due is left out, because a claim would skip it and take the rows behind it (facts §16.1).
SELECT expected.id
FROM unnest($ids::uuid[], $schedules::timestamptz[]) AS expected (id, until)
CROSS JOIN LATERAL (
    SELECT FROM {table} AS w
    WHERE w.message_id = expected.id AND w.scheduled_for = expected.until AND w.instance_id IS NULL
      AND w.scheduled_for > statement_timestamp() + interval '30 seconds'
    FOR NO KEY UPDATE SKIP LOCKED
) AS w
