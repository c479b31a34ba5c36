-- Counts the dead letters that pass the filter by the decision that holds them.
SELECT jsonb_build_object(
           'kind', p.kind, 'until', min(p.until), 'actor', p.actor, 'reason', left(p.reason, 1000),
           'decided_at', min(p.decided_at)
       ) AS postponement,
       count(*) AS count
FROM passing AS d
CROSS JOIN LATERAL letter_postponement_of(d) AS p
GROUP BY p.kind, p.actor, p.reason
ORDER BY min(p.decided_at) DESC NULLS LAST, p.reason
LIMIT $limit
