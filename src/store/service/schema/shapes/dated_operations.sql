-- Operations with when and by whom they were carried out. For a stored plan that is its first application, which may be
-- days after the planning that its own row describes. The sorted subquery saves parsing the records of later chunks.
SELECT o.*, applied.recorded_at AS applied_at, applied.actor AS applied_by,
       CASE WHEN applied.database_role = o.selection ->> 'runner' THEN o.database_role ELSE applied.database_role END AS applied_by_role,
       coalesce(applied.recorded_at, o.started_at) AS ran_at, coalesce(applied.actor, o.actor) AS ran_by
FROM whizbang_operator.operations AS o
LEFT JOIN LATERAL (
    SELECT application.*
    FROM (
        SELECT a.sequence FROM whizbang_operator.audit AS a
        WHERE o.plan_digest IS NOT NULL AND a.operation_id = o.operation_id
        ORDER BY a.sequence
        OFFSET 0
    ) AS record
    CROSS JOIN LATERAL (SELECT * FROM plan_applications AS a WHERE a.sequence = record.sequence OFFSET 0) AS application
    ORDER BY record.sequence
    LIMIT 1
) AS applied ON true
