-- Finds work rows leased by an instance that is gone, if the lease is still valid or no other has taken it over for 10
-- minutes.
SELECT w.id::text AS key,
       jsonb_build_object(
           'table', w.name, 'stream_id', w.stream_id, 'instance_id', w.instance_id, 'lease_expiry', w.lease_expiry
       ) AS details
FROM work AS w
WHERE w.processed_at IS NULL AND w.instance_id IS NOT NULL AND w.instance_id <> ALL ($excused_instances)
  AND NOT has_hold_lease(w)
  AND (w.lease_expiry IS NULL OR w.lease_expiry >= now() OR w.lease_expiry < now() - interval '10 minutes')
LIMIT $limit
