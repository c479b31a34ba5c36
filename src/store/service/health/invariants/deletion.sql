-- Finds unprocessed, unleased inbox rows that maintenance will delete soon or could already have deleted.
SELECT w.message_id::text AS key,
       jsonb_build_object(
           'stream_id', w.stream_id, 'received_at', w.received_at,
           'deleted_after', w.received_at + make_interval(secs => $retention_seconds)
       ) AS details
FROM inbox_states AS w
WHERE w.processed_at IS NULL AND w.instance_id IS NULL AND w.lease_expiry IS NULL AND w.received_at < $received_before
ORDER BY w.received_at, w.message_id
LIMIT $limit
