-- Rows of these streams in the order of each perspective. Before 0.8901.0, finished rows block too, where
-- debug mode keeps them (facts §4).
SELECT line.message_id, line.stream_id, line.perspective_name AS line,
       rank() OVER (PARTITION BY line.stream_id, line.perspective_name ORDER BY line.place) AS place,
       NULL::bigint AS position,
       line.waiting, (line.leased OR line.later) AND NOT line.lets_pass AS blocks,
       greatest(own_time(line.scheduled_for), CASE WHEN line.leased THEN line.lease_expiry END) AS until, NOT line.later AS due
FROM (
    SELECT w.event_work_id AS message_id, w.stream_id, w.perspective_name::text, item_place(w) AS place,
           item_lets_pass(w) AS lets_pass,
           w.processed_at IS NULL AS waiting, w.scheduled_for, w.lease_expiry,
           has_own_wait(w) AS later,
           has_timed_lease(w) AS leased
    FROM perspective_rows AS w
    WHERE w.stream_id = ANY ($streams)
    ORDER BY w.stream_id
    LIMIT $limit
) AS line
