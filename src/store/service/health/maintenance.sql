-- Maintenance records no runs, so this looks for rows that it should have deleted more than a day ago (facts §6.11):
-- expired deduplication rows, and finished rows among the first of each work table. All reads use an index.
WITH setting AS (
    SELECT coalesce(max(s.setting_value) FILTER (WHERE s.setting_key = 'dedup_retention_days'), '30') AS dedup_days,
           coalesce(bool_or(s.setting_value COLLATE "default" ~* '^\s*(t|y|on|1)') FILTER (WHERE s.setting_key = 'debug_mode'), false)
               AS keeps_finished
    FROM wh_settings AS s
), finished (name, since) AS (
    (SELECT 'wh_outbox', w.processed_at FROM outbox_rows AS w ORDER BY w.message_id LIMIT 50)
    UNION ALL
    (SELECT 'wh_inbox', w.processed_at FROM inbox_states AS w ORDER BY w.message_id LIMIT 50)
    UNION ALL
    (SELECT 'wh_perspective_events', w.processed_at FROM perspective_rows AS w ORDER BY w.event_work_id LIMIT 50)
), due (name, since) AS (
    -- A retention that is no positive number proves nothing.
    SELECT 'wh_message_deduplication',
           (SELECT min(m.first_seen_at) FROM wh_message_deduplication AS m)
               + CASE WHEN setting.dedup_days SIMILAR TO '[1-9][0-9]{0,4}' THEN setting.dedup_days::int END * interval '1 day'
    FROM setting
    UNION ALL
    SELECT finished.name, finished.since FROM finished, setting WHERE NOT setting.keeps_finished
)
SELECT 1::bigint AS count, false AS partial, due.name, due.since, NULL::uuid AS stream_id, NULL::uuid AS message_id,
       NULL::int AS attempts
FROM due
WHERE due.since < now() - interval '1 day'
ORDER BY due.since
LIMIT 1
