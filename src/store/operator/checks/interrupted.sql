-- Partly done operations that nobody is working on, latest first. No chunk or repair is running, no pause is on record,
-- and the last audit record is over a minute old. Some stored operations have no record of their pauses, so a paced one
-- that has never recorded one gets an hour. A repair that only lacks its confirmation is not interrupted, and neither
-- is a runbook's step that has ended at its canary, because the next run takes its place.
SELECT o.operation_id, o.action, greatest(o.pending, 1) AS pending, last.at AS last_at
FROM whizbang_operator.operations AS o
CROSS JOIN LATERAL (
    SELECT coalesce(max(a.recorded_at), o.started_at) AS at
    FROM whizbang_operator.audit AS a
    WHERE a.operation_id = o.operation_id
) AS last
WHERE o.service = $service AND o.settled_at IS NULL AND o.state = 'running'
  AND CASE
      WHEN is_repair(o) THEN NOT EXISTS (
          SELECT FROM whizbang_operator.items AS i WHERE i.operation_id = o.operation_id AND i.code IS NOT NULL)
      ELSE o.chunks > 0 AND o.pending > 0
  END
  AND last.at < now() - CASE
      WHEN coalesce(o.parameters -> 'pace' ->> 'canary', o.parameters -> 'pace' ->> 'max_waiting') IS NULL
           OR o.waiting_seen_at IS NOT NULL THEN interval '1 minute'
      ELSE interval '1 hour'
  END
  AND NOT EXISTS (SELECT FROM operation_waits AS w WHERE w.operation_id = o.operation_id)
  AND NOT EXISTS (SELECT FROM busy_operations AS b WHERE b.operation_id = o.operation_id)
  AND NOT has_running_chunk(o)
  AND NOT (o.parameters -> 'pace' ->> 'canary' IS NOT NULL AND EXISTS (
      SELECT FROM whizbang_operator.operations AS run
      WHERE run.operation_id = o.parent_id AND run.action = 'runbook' AND run.settled_at >= last.at
  ))
ORDER BY last.at DESC, o.operation_id
