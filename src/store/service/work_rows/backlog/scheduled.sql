-- Counts unprocessed rows scheduled for later, by table, reason and time left. A wait counts as back-off if the row
-- failed and the back-off rule puts that failure in the past (facts §3.2).
SELECT row.source_table, row.waits, least(row.tries, cardinality($delay_seconds::bigint[]) - 1) AS tries,
       CASE WHEN row.is_parked THEN NULL
           ELSE width_bucket(row.scheduled_for, $bucket_bounds::timestamptz[]) END
           AS bucket,
       count(*) AS count, min(row.scheduled_for) AS next, max(row.scheduled_for) AS latest
FROM (
    SELECT
        s.source_table, greatest(s.tries, 0) AS tries, s.scheduled_for, s.is_parked,
        CASE
            WHEN s.coalescing THEN 'coalescing'
            WHEN s.is_parked THEN 'parked'
            WHEN has_failed(s)
                AND s.scheduled_for <= now()
                    + interval '1 second' * ($delay_seconds::bigint[])[least(greatest(s.tries, 0) + 1,
                        cardinality($delay_seconds))]
                THEN 'back-off'
            ELSE 'planned'
        END AS waits
    FROM (
        SELECT 'wh_outbox' AS source_table, w.status, w.attempts AS tries, w.scheduled_for, is_parked(w) AS is_parked,
               w.coalesce_group IS NOT NULL AS coalescing
        FROM outbox_part AS w
        WHERE w.scheduled_for > now() AND w.processed_at IS NULL AND NOT has_aside_mark(w)
        UNION ALL
        SELECT 'wh_inbox', w.status, w.attempts, w.scheduled_for, is_parked(w), false
        FROM inbox_states AS w
        WHERE w.scheduled_for > now() AND w.processed_at IS NULL
        UNION ALL
        SELECT 'wh_perspective_events', w.status, w.tries, w.scheduled_for, is_parked(w), false
        FROM perspective_rows AS w
        WHERE w.scheduled_for > now() AND w.processed_at IS NULL AND NOT has_aside_mark(w)
    ) AS s
) AS row
GROUP BY 1, 2, 3, 4
