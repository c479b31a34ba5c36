-- Reads evidence of which service owns each dead letter (facts §0). A projection item's envelope names its event.
SELECT
    d.dead_letter_id,
    promoted.service AS promoted_in,
    promoted.operation_id,
    promoted.ordinal,
    EXISTS (
        SELECT FROM wh_service_instances AS i WHERE i.instance_id = d.dead_lettered_by
    ) AS mover_here,
    -- Use scalar subqueries, because EXISTS may scan the whole table first.
    (
        SELECT m.message_id FROM wh_message_deduplication AS m
        WHERE m.message_id = d.source_id AND is_received(d)
    ) IS NOT NULL AS deduplicated,
    (
        SELECT e.event_id FROM wh_event_store AS e
        WHERE e.event_id = CASE
            WHEN is_projection_item(d) THEN named.event_id ELSE d.source_id
        END
    ) IS NOT NULL AS event_stored,
    named.event_id
FROM wh_dead_letters AS d
CROSS JOIN LATERAL (SELECT projected_event_of(d) AS event_id) AS named
LEFT JOIN LATERAL (
    SELECT o.service, i.operation_id, i.ordinal
    FROM (
        -- OFFSET keeps the planner from beginning with the operations, whose items may be very many.
        SELECT i.operation_id, i.ordinal
        FROM recorded_items AS i
        WHERE i.dead_letter_id = d.dead_letter_id AND i.result = 'done' AND i.before IS NOT NULL
        OFFSET 0
    ) AS i
    JOIN recorded_operations AS o ON o.operation_id = i.operation_id
    WHERE o.action = 'promote'
    ORDER BY i.operation_id DESC
    LIMIT 1
) AS promoted ON true
WHERE d.dead_letter_id = ANY ($dead_letters)
