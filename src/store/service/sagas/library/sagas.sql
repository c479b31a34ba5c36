-- Follows rows.sql, and lists the sagas of one name in the columns of a configured query. library.rs replaces
-- 'saga name'. No index finds a saga's items or ticks, so each table is scanned at most once, and only for open sagas.
-- Ended ones have the counts of their documents.
, open AS MATERIALIZED (
    SELECT s.id FROM saga AS s
    WHERE s.name = 'saga name' AND (s.state IN (
        'Completed', 'CompletedWithFailures', 'Failed', 'RolledBack', 'Canceled', 'AbandonedAtDeadline',
        'CompletionDispatched', 'OutcomeSignalled', 'Closed'
    )) IS NOT TRUE
), progress AS MATERIALIZED (
    SELECT i.saga_id, max(i.updated_at) AS updated_at,
           count(*) FILTER (WHERE i.state = 'completed') AS done, count(*) FILTER (WHERE i.state = 'failed') AS failed,
           count(*) FILTER (WHERE i.state = 'skipped') AS skipped, count(*) FILTER (WHERE i.state = 'running') AS running
    FROM item AS i
    WHERE EXISTS (SELECT FROM open) AND i.saga_id IN (SELECT open.id::text FROM open)
    GROUP BY 1
), tick AS MATERIALIZED (
    -- The waiting message with which the watchdog looks at a saga again.
    SELECT w.stream_id, min(CASE WHEN has_aside_mark(w) THEN w.created_at ELSE coalesce(w.scheduled_for, w.created_at) END)
           AS due_at, max(w.created_at) AS armed_at
    FROM (SELECT stream_id, message_type, created_at, scheduled_for, instance_id, lease_expiry, processed_at
          FROM outbox_rows AS t
          UNION ALL
          SELECT stream_id, message_type, received_at, scheduled_for, instance_id, lease_expiry, processed_at
          FROM inbox_rows AS t) AS w
    WHERE EXISTS (SELECT FROM open) AND w.stream_id IN (SELECT open.id FROM open) AND w.processed_at IS NULL
      AND is_parked(w) IS NOT TRUE
      AND is_watchdog_tick(w)
    GROUP BY 1
), hook AS MATERIALIZED (
    SELECT h.id, min(h.name) AS name FROM failed_hook AS h WHERE h.id IN (SELECT open.id FROM open) GROUP BY 1
)
SELECT s.id AS saga_id, CASE WHEN ended.is_probable THEN 'ProbablyComplete' ELSE s.state END AS state,
       s.created_at AS started_at, greatest(s.updated_at, p.updated_at) AS updated_at,
       tick.stream_id IS NOT NULL AS watched, tick.due_at AS tick_due_at, tick.armed_at AS tick_armed_at,
       CASE WHEN s.state IN ('Abandoned', 'Stalled') THEN s.has_abandonment_claim END AS has_abandonment_claim,
       CASE WHEN s.state IN ('Abandoned', 'Stalled') THEN lower(s.status) IN ('abandoned', 'stalled') END AS needs_reset,
       hook.name AS failed_hook, s.data ->> 'TotalItems' AS total_items,
       items.done AS done_items, items.failed AS failed_items, p.skipped AS skipped_items, p.running AS running_items
FROM saga AS s
LEFT JOIN progress AS p ON p.saga_id = s.id::text
CROSS JOIN LATERAL (
    SELECT coalesce(p.done::text, s.data ->> 'CompletedItems') AS done,
           coalesce(p.failed::text, s.data ->> 'FailedItems') AS failed
) AS items
CROSS JOIN LATERAL (
    -- A claim may be the only record that a saga has ended, and the service deletes some claims after a day (facts
    -- §1.15).
    SELECT s.state = 'Running' AND greatest(s.updated_at, p.updated_at) < now() - interval '1 day'
           AND try_int(items.done) + try_int(items.failed)
               >= substring(s.data ->> 'TotalItems' FROM '^[1-9]\d{0,8}$')::int AS is_probable
) AS ended
LEFT JOIN tick ON tick.stream_id = s.id
LEFT JOIN hook ON hook.id = s.id
WHERE s.name = 'saga name'
