-- Lists the poison candidates of one work table, newest or oldest first. Long texts are truncated only for the rows
-- returned.
-- $21 $22 time and id of the last row shown  $23 tables in which a row with the same time and id is still to come
-- $24 limit  $25 newest first
SELECT row.source_table, row.tries, row.message_id, row.stream_id, row.message_type, row.destination,
       row.handler_name, row.perspective_name, row.event_id, row.status, row.attempts, row.failures,
       error_start(row.error) AS error, row.failure_reason, row.instance_id, row.lease_expiry, row.scheduled_for,
       row.created_at, row.processed_at, row.partition_number, row.coalesce_group,
       CASE WHEN row.metadata::text ILIKE '%scheduleid%' THEN row.metadata END AS schedule, row.state_missing
FROM (
    SELECT p.*
    FROM passing AS p
    WHERE $22::uuid IS NULL
       OR CASE WHEN $25 THEN (p.created_at, p.message_id) < ($21::timestamptz, $22)
               ELSE (p.created_at, p.message_id) > ($21, $22) END
       OR (p.created_at, p.message_id) = ($21, $22) AND p.source_table = ANY ($23::text[])
    -- The direction is known at planning time, so the unused keys become constants and need no sorting.
    ORDER BY CASE WHEN $25 THEN p.created_at END DESC, CASE WHEN $25 THEN p.message_id END DESC,
             p.created_at, p.message_id
    LIMIT $24
) AS row
