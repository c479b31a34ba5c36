-- Lists findings by the time at which they were first seen.
-- $1 after this time  $2 and this finding  $3 limit  $4 services  $5 invariants  $6 states  $7 severities
-- $8 sagas, by name or id  $9 first seen since this time  $10 and before this one  $11 newest first
SELECT f.*, whizbang_operator.money_at_risk(f.details) AS needs_approval
FROM whizbang_operator.findings AS f
WHERE ($1::timestamptz IS NULL
       OR CASE WHEN $11 THEN (f.first_seen_at, f.finding_id) < ($1, $2) ELSE (f.first_seen_at, f.finding_id) > ($1, $2) END)
  AND ($4::text[] IS NULL OR f.service = ANY ($4))
  AND ($5::text[] IS NULL OR f.invariant = ANY ($5))
  AND ($6::text[] IS NULL OR f.state = ANY ($6))
  AND ($7::text[] IS NULL OR f.severity = ANY ($7))
  AND ($8::text[] IS NULL OR f.saga = ANY ($8) OR f.saga_id = ANY ($8))
  AND ($9::timestamptz IS NULL OR f.first_seen_at > $9)
  AND ($10::timestamptz IS NULL OR f.first_seen_at < $10)
ORDER BY CASE WHEN $11 THEN f.first_seen_at END DESC, CASE WHEN $11 THEN f.finding_id END DESC, f.first_seen_at, f.finding_id
LIMIT $3
