-- Records of the chain, oldest first.
-- $1 after this one (null: the last records)  $2 since  $3 limit
SELECT a.sequence, a.recorded_at, a.operation_id, a.body, a.previous_hash, a.hash
FROM whizbang_operator.audit AS a
WHERE a.sequence > coalesce($1, (SELECT h.sequence - $3::bigint FROM whizbang_operator.audit_head AS h))
  AND ($2::timestamptz IS NULL OR a.recorded_at >= $2)
ORDER BY a.sequence
LIMIT $3
