-- Lists the poison candidates of one work table: most tries first, then oldest. It can use a partial index on attempts
-- above 5, because the minimum is known at planning time. Long texts are truncated only for the rows returned.
SELECT row.source_table, row.tries, row.message_id, row.stream_id, row.message_type, row.destination,
       row.handler_name, row.perspective_name, row.event_id, own_status(row) AS status, row.attempts, row.failures,
       error_start(row.error) AS error, row.failure_reason, row.instance_id, row.lease_expiry,
       own_time(row.scheduled_for) AS scheduled_for, row.created_at, row.processed_at, row.partition_number, row.coalesce_group,
       schedule_metadata(row.metadata) AS schedule, row.state_missing
FROM (
    SELECT p.*
    FROM passing AS p
    WHERE $after_id::uuid IS NULL OR p.tries <= $after_tries::int AND (
              p.tries < $after_tries OR (p.created_at, p.message_id) > ($after_time::timestamptz, $after_id)
              OR (p.created_at, p.message_id) = ($after_time, $after_id)
                  AND p.source_table = ANY ($inclusive_tables::text[])
          )
    ORDER BY p.tries DESC, p.created_at, p.message_id
    LIMIT $limit
) AS row
