-- Records of the chain, oldest first.
SELECT a.sequence, a.recorded_at, a.operation_id, a.body, a.previous_hash, a.hash
FROM whizbang_operator.audit AS a
WHERE a.sequence > coalesce($after_record, (SELECT h.sequence - $limit::bigint FROM whizbang_operator.audit_head AS h))
  AND ($since::timestamptz IS NULL OR a.recorded_at >= $since)
ORDER BY a.sequence
LIMIT $limit
