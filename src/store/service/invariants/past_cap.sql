-- Work rows that were claimed more often than the cap allows and never reported an error (facts §3.3).
-- $1 limit  $2 the cap
SELECT w.id::text AS key,
       jsonb_build_object('table', w.name, 'stream_id', w.stream_id, 'attempts', w.attempts) AS details
FROM work AS w
WHERE w.processed_at IS NULL AND w.attempts > $2 AND (w.status & 32768) = 0 AND w.error IS NULL
LIMIT $1
