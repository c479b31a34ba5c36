-- Partly done operations that nobody is working on, latest first. No chunk is running, and the last audit record is
-- over a minute old. An operation that waits for a canary or for the service's backlog may pause for an hour.
-- $1 service
SELECT o.operation_id, o.action, o.pending, last.at AS last_at
FROM whizbang_operator.operations AS o
CROSS JOIN LATERAL (
    SELECT coalesce(max(a.recorded_at), o.started_at) AS at
    FROM whizbang_operator.audit AS a
    WHERE a.operation_id = o.operation_id
) AS last
WHERE o.service = $1 AND o.settled_at IS NULL AND o.state = 'running' AND o.chunks > 0 AND o.pending > 0
  AND last.at < now() - CASE
      WHEN coalesce(o.parameters -> 'pace' ->> 'canary', o.parameters -> 'pace' ->> 'max_waiting') IS NULL THEN interval '1 minute'
      ELSE interval '1 hour'
  END
  AND NOT EXISTS (
      -- The lock that a running chunk holds; see SHARE in bulk/mod.rs.
      SELECT FROM pg_locks AS l
      WHERE l.locktype = 'advisory' AND l.objsubid = 2
        AND l.classid::bigint = hashtext('whizbang_operator.operation')::bigint & 4294967295
        AND l.objid::bigint = hashtext(o.operation_id::text)::bigint & 4294967295
  )
ORDER BY last.at DESC, o.operation_id
