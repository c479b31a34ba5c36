-- For each instance, the late outbox rows without an error that it holds (facts §18.2). A sample of $max_rows is
-- evidence enough, and idx_outbox_instance_lease finds it.
SELECT i.instance_id, unsent.*,
       (SELECT true
        FROM (
            SELECT r.stream_id, r.created_at, r.emission_position
            FROM outbox_rows AS r
            WHERE is_in_line(r) AND r.instance_id IS NULL AND is_due(r) AND due_since(r) < now() - usual_wait()
            LIMIT $max_rows
        ) AS r
        WHERE NOT is_behind_blocker(r)
        LIMIT 1) IS NOT NULL AS has_unclaimed_rows
FROM wh_service_instances AS i
CROSS JOIN LATERAL (
    SELECT sum(lane.count)::bigint AS message_count, sum(lane.count) >= $max_rows AS is_sample, count(*) AS stream_count,
           count(*) FILTER (WHERE lane.attempts > 1) AS reclaimed_stream_count,
           (array_agg(lane.oldest_id ORDER BY lane.since, lane.oldest_id))[1] AS oldest_id,
           min(lane.since) AS oldest_due_at
    FROM (
        SELECT held.lane_id, count(*), max(held.attempts) AS attempts, min(held.since) AS since,
               (array_agg(held.message_id ORDER BY held.since, held.message_id))[1] AS oldest_id
        FROM (
            SELECT w.message_id, coalesce(w.stream_id, w.message_id) AS lane_id, w.attempts, due_since(w) AS since
            FROM outbox_rows AS w
            WHERE w.instance_id = i.instance_id AND w.lease_expiry >= now() AND w.processed_at IS NULL
              AND w.error IS NULL AND is_due(w) AND due_since(w) < now() - late_after()
              -- The worker's fetch leaves out such rows, so they say nothing about the instance.
              AND if_only_failures_hold(NOT is_behind_blocker(w), true)
            ORDER BY w.lease_expiry DESC
            LIMIT $max_rows
        ) AS held
        GROUP BY held.lane_id
    ) AS lane
    WHERE is_late(lane.since, lane.oldest_id, lane.lane_id, lane.attempts)
    HAVING count(*) > 0
) AS unsent
