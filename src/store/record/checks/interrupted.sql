-- needs: whizbang_operator
-- Operations of a service that were done in part, and at which nobody works: no chunk is under way, and the last one ended longer
-- ago than the next takes to begin. That is at most a minute, but hardly ever an hour where a canary or the service's backlog is waited
-- for. Latest first.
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
      -- As a chunk takes it; see record/bulk/share.sql.
      SELECT FROM pg_locks AS l
      WHERE l.locktype = 'advisory' AND l.objsubid = 2
        AND l.classid::bigint = hashtext('whizbang_operator.operation')::bigint & 4294967295
        AND l.objid::bigint = hashtext(o.operation_id::text)::bigint & 4294967295
  )
ORDER BY last.at DESC, o.operation_id
