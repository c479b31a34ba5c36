-- Lists the parks and retries of each message, the newest first.
SELECT c.message_id, c.source_table, c.operation_id, c.kind, o.ran_by AS actor, coalesce(o.applied_by_role, c.role) AS role,
       c.reason, o.ran_at AS started_at,
       c.scheduled_before, c.had_failed_bit, c.attempts, c.until, c.is_standing, c.application_schedule, c.manual_schedule
FROM schedule_changes AS c
JOIN dated_operations AS o ON o.operation_id = c.operation_id
WHERE c.message_id = ANY ($messages) AND c.service = $service AND c.kind IS NOT NULL
ORDER BY c.message_id, c.source_table, c.recency
