-- needs: whizbang_operator
-- Removes a chunk's members from the remaining work. The redundant range is for the planner, which does not know how
-- many members remain and would otherwise read them all.
-- $1 operation  $2 ordinals  $3 the first  $4 the last
DELETE FROM whizbang_operator.members AS m
WHERE m.operation_id = $1 AND m.ordinal = ANY ($2) AND m.ordinal BETWEEN $3 AND $4
