-- needs: whizbang_operator
-- The history of some findings, oldest first.
-- $1 findings
SELECT c.finding_id, c.at, c.change, c.details, c.operation_id, o.actor, o.reason
FROM whizbang_operator.finding_changes AS c
LEFT JOIN whizbang_operator.operations AS o ON o.operation_id = c.operation_id
WHERE c.finding_id = ANY ($1)
ORDER BY c.finding_id, c.at, c.change
