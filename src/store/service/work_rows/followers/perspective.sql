-- Rows of these streams in the order of each perspective. Finished rows block too, where debug mode
-- keeps them (facts §4).
SELECT line.message_id, line.stream_id, line.perspective_name,
       rank() OVER (PARTITION BY line.stream_id, line.perspective_name ORDER BY line.event_id) AS place,
       NULL::bigint AS position,
       line.waiting, line.leased OR line.later AS blocks,
       greatest(line.scheduled_for, CASE WHEN line.leased THEN line.lease_expiry END) AS until, NOT line.later AS due
FROM (
    SELECT w.event_work_id AS message_id, w.stream_id, w.perspective_name::text, w.event_id,
           w.processed_at IS NULL AS waiting, w.scheduled_for, w.lease_expiry,
           has_own_wait(w) AS later,
           has_timed_lease(w) AS leased
    FROM perspective_rows AS w
    WHERE w.stream_id = ANY ($streams)
    ORDER BY w.stream_id
    LIMIT $limit
) AS line
