-- The audit records that were written while a stored plan was applied: one for each chunk, and those of a repair. Other
-- records of a plan are about its planning, approval, reservation or cancellation.
SELECT a.operation_id, a.sequence, a.recorded_at, record.body #>> '{by,actor}' AS actor,
       record.body #>> '{by,os_user}' AS os_user, record.body #>> '{by,database_role}' AS database_role
FROM whizbang_operator.audit AS a
CROSS JOIN LATERAL (SELECT a.body::jsonb AS body OFFSET 0) AS record
WHERE record.body ? 'by' AND NOT record.body ? 'decision'
  AND (record.body ->> 'chunk' IS NOT NULL OR record.body -> 'by' ? 'begun'
       OR record.body ->> 'state' IN ('settled', 'refused', 'failed'))
