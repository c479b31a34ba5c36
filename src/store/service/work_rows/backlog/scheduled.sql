-- Counts unprocessed rows scheduled for later, by table, kind of wait and time left.
SELECT s.source_table, wait_kind_of(s) AS kind, capped.tries,
       s.scheduled_for <= now() + interval '1 second' * ($delay_seconds::bigint[])[capped.tries + 1] AS is_within_delay,
       CASE WHEN NOT is_parked(s) THEN width_bucket(s.scheduled_for, $bucket_bounds::timestamptz[]) END AS bucket,
       count(*) AS count, own_time(min(s.scheduled_for)) AS next, own_time(max(s.scheduled_for)) AS latest
FROM (
    SELECT 'wh_outbox' AS source_table, w.attempts AS tries, queue_state_columns(w), w.coalesce_group
    FROM outbox_part AS w
    UNION ALL
    SELECT 'wh_inbox', w.attempts, queue_state_columns(w), NULL
    FROM inbox_states AS w
    UNION ALL
    SELECT 'wh_perspective_events', w.tries, queue_state_columns(w), NULL
    FROM perspective_rows AS w
) AS s
CROSS JOIN LATERAL (SELECT least(greatest(s.tries, 0), cardinality($delay_seconds::bigint[]) - 1)) AS capped (tries)
WHERE s.scheduled_for > now() AND s.processed_at IS NULL AND NOT has_aside_mark(s)
GROUP BY 1, 2, 3, 4, 5
