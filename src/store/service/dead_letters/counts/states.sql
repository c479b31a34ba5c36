-- Counts dead letters by their state for people, which must agree with `DeadLetter::state`. The service will retry those
-- that are in none of these states.
SELECT count(*) AS total,
       count(*) FILTER (WHERE d.needs_decision) AS needs_decision,
       count(*) FILTER (WHERE d.operator_disposition = 2 AND NOT s.is_closed) AS on_hold,
       count(*) FILTER (WHERE s.is_closed) AS closed
FROM letters AS d
CROSS JOIN LATERAL (
    SELECT d.recovered_at IS NOT NULL OR d.recovery_status BETWEEN 3 AND 4 OR d.operator_disposition = 3
           OR (d.recovery_status = 1 AND $follows_message) OR is_detached(d) OR is_replaced(d) AS is_closed
) AS s
