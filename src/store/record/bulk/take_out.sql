-- needs: whizbang_operator
-- Removes a chunk's members from the remaining work. Without the redundant range the planner, not knowing how many
-- remain, would read them all.
-- $1 operation  $2 ordinals  $3 the first  $4 the last
DELETE FROM whizbang_operator.members AS m
WHERE m.operation_id = $1 AND m.ordinal = ANY ($2) AND m.ordinal BETWEEN $3 AND $4
