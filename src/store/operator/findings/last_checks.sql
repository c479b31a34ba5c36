-- The latest check of each of a service's invariants, with its number of open findings.
SELECT c.invariant, c.checked_at, c.verdict, c.violations, c.error, c.held_at, found.open, found.critical
FROM whizbang_operator.invariant_checks AS c
CROSS JOIN LATERAL (
    SELECT count(*) AS open, count(*) FILTER (WHERE f.severity = 'critical') AS critical
    FROM whizbang_operator.findings AS f
    WHERE f.service = c.service AND f.invariant = c.invariant AND f.state = 'open'
) AS found
WHERE c.service = $service
ORDER BY c.invariant
