-- needs: whizbang_operator
-- Locks findings.
-- $1 findings
SELECT f.finding_id AS id
FROM whizbang_operator.findings AS f
WHERE f.finding_id = ANY ($1)
ORDER BY f.finding_id
FOR UPDATE
