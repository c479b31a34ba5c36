-- Lists the poison candidates of one work table, newest or oldest first. Long texts are truncated only for the rows
-- returned.
SELECT row.source_table, row.tries, row.message_id, row.stream_id, row.message_type, row.destination,
       row.handler_name, row.perspective_name, row.event_id, own_status(row) AS status, row.attempts, row.failures,
       error_start(row.error) AS error, row.failure_reason, row.instance_id, row.lease_expiry,
       own_time(row.scheduled_for) AS scheduled_for, row.created_at, row.processed_at, row.partition_number, row.coalesce_group,
       schedule_metadata(row.metadata) AS schedule, row.state_missing
FROM (
    SELECT p.*
    FROM passing AS p
    WHERE ($only_ids::uuid[] IS NULL OR p.message_id = ANY ($only_ids))
      AND ($after_id::uuid IS NULL
           OR continues_page((p.created_at, p.message_id), ($after_time::timestamptz, $after_id), $newest_first)
           OR (p.created_at, p.message_id) = ($after_time, $after_id) AND p.source_table = ANY ($inclusive_tables::text[]))
    -- The direction is known at planning time, so the unused keys become constants and need no sorting.
    ORDER BY CASE WHEN $newest_first THEN p.created_at END DESC, CASE WHEN $newest_first THEN p.message_id END DESC,
             p.created_at, p.message_id
    LIMIT $limit
) AS row
