-- The open dead letters that follow one which an operation has requeued, in the same queue of its stream. There are
-- none while the operation has members left to do.
WITH item AS MATERIALIZED (
    SELECT i.dead_letter_id, i.stream_id, i.result = 'done' AS is_done
    FROM whizbang_operator.items AS i
    WHERE i.operation_id = $operation AND i.dead_letter_id IS NOT NULL
      AND NOT EXISTS (SELECT FROM whizbang_operator.members AS m WHERE m.operation_id = $operation)
), remaining AS MATERIALIZED (
    SELECT d.dead_letter_id, d.stream_id
    FROM (SELECT DISTINCT i.stream_id FROM item AS i WHERE i.is_done) AS stream
    CROSS JOIN LATERAL (
        SELECT d.dead_letter_id, d.stream_id FROM wh_dead_letters AS d
        WHERE d.stream_id = stream.stream_id AND is_open(d) AND NOT is_replaced(d) AND NOT is_detached(d)
          AND NOT waits_in_work_table(d)
        OFFSET 0
    ) AS d
    -- Those that were handed to the service stay open until it requeues them.
    EXCEPT
    SELECT i.dead_letter_id, i.stream_id FROM item AS i WHERE i.is_done
), message AS (
    SELECT m.dead_letter_id, m.stream_id, m.is_requeued, status_of(d) AS status, projection_of(d) AS perspective_name,
           letter_emission_columns(d)
    FROM (
        SELECT r.dead_letter_id, r.stream_id, false AS is_requeued FROM remaining AS r
        UNION ALL
        SELECT i.dead_letter_id, i.stream_id, true FROM item AS i
        WHERE i.is_done AND i.stream_id IN (SELECT r.stream_id FROM remaining AS r)
    ) AS m
    CROSS JOIN LATERAL dead_letter_by_id(m.dead_letter_id) AS d
)
SELECT m.dead_letter_id, m.stream_id, m.status, i.dead_letter_id IS NOT NULL AS was_skipped
FROM (
    SELECT m.*, min(m.emission_rank) FILTER (WHERE m.is_requeued) OVER lane AS first_requeued,
           bool_and(m.has_known_place OR m.queue = 'wh_perspective_events') OVER lane AS has_known_order
    FROM in_emission_order(message) AS m
    WINDOW lane AS (PARTITION BY m.stream_id, m.queue, m.perspective_name)
) AS m
LEFT JOIN (SELECT DISTINCT i.dead_letter_id FROM item AS i WHERE NOT i.is_done) AS i ON i.dead_letter_id = m.dead_letter_id
WHERE NOT m.is_requeued AND m.first_requeued IS NOT NULL AND (m.emission_rank > m.first_requeued OR NOT m.has_known_order)
