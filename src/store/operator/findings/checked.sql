-- Stores the result of an invariant's latest check.
-- $1 service  $2 invariant  $3 time of the check  $4 verdict  $5 violations  $6 error
INSERT INTO whizbang_operator.invariant_checks AS c (service, invariant, checked_at, verdict, violations, error, held_at)
VALUES ($1, $2, $3::timestamptz, $4::text, $5, $6, CASE WHEN $4 = 'holds' THEN $3 END)
ON CONFLICT (service, invariant) DO UPDATE SET
    checked_at = excluded.checked_at, verdict = excluded.verdict, violations = excluded.violations, error = excluded.error,
    held_at = coalesce(excluded.held_at, c.held_at)
WHERE c.checked_at < excluded.checked_at
