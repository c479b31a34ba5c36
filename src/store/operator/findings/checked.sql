-- Stores the result of an invariant's latest check.
INSERT INTO whizbang_operator.invariant_checks AS c (service, invariant, checked_at, verdict, violations, error, held_at)
VALUES ($service, $invariant, $checked_at::timestamptz, $verdict::text, $violation_count, $error, CASE
        WHEN $verdict = 'holds' THEN $checked_at END)
ON CONFLICT (service, invariant) DO UPDATE SET
    checked_at = excluded.checked_at, verdict = excluded.verdict, violations = excluded.violations, error = excluded.error,
    held_at = coalesce(excluded.held_at, c.held_at)
WHERE c.checked_at < excluded.checked_at
