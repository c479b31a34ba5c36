-- Finds unprocessed, unleased inbox rows that maintenance will delete soon or could already have deleted.
-- $1 limit  $2 those received before this  $3 how long a row is kept, in seconds
SELECT w.message_id::text AS key,
       jsonb_build_object(
           'stream_id', w.stream_id, 'received_at', w.received_at,
           'deleted_after', w.received_at + make_interval(secs => $3)
       ) AS details
FROM inbox_states AS w
WHERE w.processed_at IS NULL AND w.instance_id IS NULL AND w.lease_expiry IS NULL AND w.received_at < $2
ORDER BY w.received_at, w.message_id
LIMIT $1
