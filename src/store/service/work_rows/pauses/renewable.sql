-- The paused rows of some types, including those that this transaction has just parked. Maintenance deletes an inbox row
-- some days after it arrived (facts §6.11), so an old one doesn't wait any longer.
, renewable AS (
    SELECT p.source_table, queued_type_of(p) AS type, p.message_id, p.stream_id, p.tries, p.created_at, p.scheduled_for,
           p.first_pause_end, NULL::boolean AS has_failed_again
    FROM paused AS p
    WHERE p.message_id <> ALL ($parked_ids::uuid[])
    UNION ALL
    SELECT p.source_table, queued_type_of(p), p.message_id, p.stream_id, p.tries, p.created_at, p.scheduled_for,
           coalesce(earlier.pause_end, p.scheduled_for), earlier.pause_end IS NOT NULL
    FROM passing AS p
    CROSS JOIN LATERAL first_pause_end_of(p, $service) AS earlier (pause_end)
    WHERE p.message_id = ANY ($parked_ids)
)
SELECT r.source_table, r.type, r.message_id, r.stream_id, coalesce(r.tries, 0) AS attempts,
       r.scheduled_for AS until, r.first_pause_end, r.has_failed_again,
       (r.source_table = 'wh_outbox' AND head.created_at < r.created_at) IS TRUE AS is_blocked
FROM renewable AS r
JOIN unnest($paused_tables::text[], $paused_types::text[]) AS wanted (source_table, type) USING (source_table, type)
LEFT JOIN (
    SELECT w.stream_id, min(w.created_at) AS created_at
    FROM outbox_rows AS w
    WHERE is_in_line(w) AND is_postponed(w)
    GROUP BY w.stream_id
) AS head ON head.stream_id = r.stream_id
WHERE r.source_table = 'wh_outbox' OR r.created_at > now() - interval '1 day'
