-- The errors of the dead letters that arrived or were recovered last, with the times at which their messages ran.
WITH latest AS (
    SELECT d.dead_letter_id, greatest(d.dead_lettered_at, d.recovered_at) AS changed_at
    FROM wh_dead_letters AS d
    WHERE NOT $only_open OR is_open(d)
    ORDER BY changed_at DESC
    LIMIT $limit
)
SELECT error_start(d.error_text) AS error,
       CASE WHEN d.source_table = 'wh_outbox' THEN d.destination ELSE coalesce(d.perspective_name, d.message_type) END AS receiver,
       d.source_table::text, d.failure_reason,
       count(*) AS count, min(latest.changed_at) AS first_changed_at, max(d.dead_lettered_at) AS last_dead_lettered_at,
       bool_or(is_open(d) AND NOT is_replaced(d)) AS has_open_letters,
       array_remove(array_agg(run.at), NULL) AS runs
FROM latest
CROSS JOIN LATERAL (dead_letter_by_id(latest.dead_letter_id)) AS d
CROSS JOIN LATERAL (
    SELECT CASE
        WHEN d.recovered_at IS NULL OR NOT $shows_runs THEN NULL
        WHEN was_closed_without_running(d) THEN NULL
        -- An older service marks a dead letter as recovered when it requeues the message, which may fail again.
        WHEN waits_in_work_table(d) OR EXISTS (
            SELECT FROM wh_dead_letters AS newer
            WHERE newer.source_table = ANY (source_tables()) AND newer.source_id = d.source_id
              AND newer.dead_lettered_at > d.dead_lettered_at
        ) THEN NULL
        -- A message that was edited says nothing about the others, and a purge may have removed a newer failure.
        WHEN EXISTS (
            SELECT FROM readable_items AS i
            JOIN readable_operations AS o ON o.operation_id = i.operation_id
            WHERE i.message_id = d.source_id AND i.result = 'done' AND o.action IN ('edit', 'purge')
        ) THEN NULL
        ELSE d.recovered_at
    END AS at
) AS run
GROUP BY 1, 2, 3, 4
