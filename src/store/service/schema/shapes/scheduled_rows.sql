-- The unprocessed rows of all work tables that wait for a time, with the columns that row_postponements_of reads.
SELECT w.*
FROM (
    SELECT 'wh_outbox' AS source_table, w.message_id, w.attempts, queue_state_columns(w), w.coalesce_group, w.metadata
    FROM outbox_rows AS w
    UNION ALL
    SELECT 'wh_inbox', w.message_id, w.attempts, queue_state_columns(w), NULL::text, w.metadata
    FROM stateful_inbox AS w
    UNION ALL
    SELECT 'wh_perspective_events', w.event_work_id, w.attempts, queue_state_columns(w), NULL::text, NULL::jsonb
    FROM perspective_rows AS w
) AS w
WHERE is_unprocessed(w) AND has_own_wait(w)
