-- Lists the poison candidates of one work table: most tries first, then oldest. It can use a partial index on attempts
-- above 5, because the minimum is known at planning time. Long texts are truncated only for the rows returned.
-- $21 $22 time and id of the last row shown  $23 tables in which a row with the same tries, time and id is still to come
-- $24 limit  $25 tries of the last row shown
SELECT row.source_table, row.tries, row.message_id, row.stream_id, row.message_type, row.destination,
       row.handler_name, row.perspective_name, row.event_id, row.status, row.attempts, row.failures,
       error_start(row.error) AS error, row.failure_reason, row.instance_id, row.lease_expiry, row.scheduled_for,
       row.created_at, row.processed_at, row.partition_number, row.coalesce_group,
       CASE WHEN row.metadata::text ILIKE '%scheduleid%' THEN row.metadata END AS schedule, row.state_missing
FROM (
    SELECT p.*
    FROM passing AS p
    WHERE $22::uuid IS NULL OR p.tries <= $25::int AND (
              p.tries < $25 OR (p.created_at, p.message_id) > ($21::timestamptz, $22)
              OR (p.created_at, p.message_id) = ($21, $22) AND p.source_table = ANY ($23::text[])
          )
    ORDER BY p.tries DESC, p.created_at, p.message_id
    LIMIT $24
) AS row
