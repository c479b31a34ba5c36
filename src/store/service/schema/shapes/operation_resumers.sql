-- Those who continued a stored plan after the first one who applied it, in the order in which they joined. A runner
-- acts for the role that made the request.
SELECT o.operation_id, coalesce((
    SELECT jsonb_agg(jsonb_build_object('actor', applier.actor, 'role', applier.role) ORDER BY applier.joined)
    FROM (
        SELECT coalesce(a.actor, a.database_role) AS actor, min(a.sequence) AS joined,
               CASE WHEN a.database_role = o.selection ->> 'runner' THEN o.database_role ELSE a.database_role END AS role
        FROM plan_applications AS a
        WHERE o.plan_digest IS NOT NULL AND a.operation_id = o.operation_id
        GROUP BY 1, 3
        ORDER BY joined
        OFFSET 1
    ) AS applier
), '[]') AS resumers
FROM whizbang_operator.operations AS o
