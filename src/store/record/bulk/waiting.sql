-- needs: wh_outbox, wh_perspective_events
-- The largest number of due rows in any one work table, capped at a limit.
-- $1 limit
SELECT greatest(
    (SELECT count(*) FROM (SELECT FROM outbox_rows AS w WHERE w.processed_at IS NULL AND (w.scheduled_for IS NULL OR w.scheduled_for <= now()) LIMIT $1) AS waiting),
    (SELECT count(*) FROM (SELECT FROM inbox_states AS w WHERE w.processed_at IS NULL AND (w.scheduled_for IS NULL OR w.scheduled_for <= now()) LIMIT $1) AS waiting),
    (SELECT count(*) FROM (SELECT FROM perspective_rows AS w WHERE w.processed_at IS NULL AND (w.scheduled_for IS NULL OR w.scheduled_for <= now()) LIMIT $1) AS waiting)
) AS waiting
