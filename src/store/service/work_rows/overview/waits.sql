-- Defines `waits`: the rows that counts.sql takes for due, and since when. A row that one of these operations has
-- returned to its queue has waited only since then. It keeps its original time, which gives it its place in its stream.
, returned AS MATERIALIZED (
    SELECT row_id_of(i) AS message_id, max(change.at) AS at
    FROM unnest($operations::uuid[], $times::timestamptz[]) AS change (operation_id, at)
    JOIN whizbang_operator.items AS i ON i.operation_id = change.operation_id
    WHERE i.result = 'done'
    GROUP BY 1
), waits AS NOT MATERIALIZED (
    SELECT w.message_id, greatest(due_since(w), r.at) AS since, is_leased(w) AS is_leased
    FROM unprocessed AS w
    LEFT JOIN returned AS r ON r.message_id = w.message_id
    WHERE NOT has_own_wait(w) AND w.coalesce_group IS NULL AND NOT w.is_idle
)
