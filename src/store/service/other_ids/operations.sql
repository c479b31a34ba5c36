-- needs: whizbang_operator
-- Finds which ids are operations.
-- $1 ids
SELECT o.operation_id AS id, NULL::uuid AS related, NULL::text AS name
FROM whizbang_operator.operations AS o
WHERE o.operation_id = ANY ($1)
