-- needs: whizbang_operator
-- Looks up findings by id, key or saga.
-- $1 services  $2 ids  $3 keys and sagas
SELECT f.*, whizbang_operator.money_at_risk(f.details) AS needs_approval
FROM whizbang_operator.findings AS f
WHERE ($1::text[] IS NULL OR f.service = ANY ($1))
  AND (f.finding_id = ANY ($2) OR f.key = ANY ($3) OR f.saga_id = ANY ($3))
ORDER BY f.first_seen_at, f.finding_id
