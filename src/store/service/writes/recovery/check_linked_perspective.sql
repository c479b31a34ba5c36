-- Like check_linked_outbox.sql, for projections.
SELECT found.id, found.wrong
FROM (
    SELECT d.dead_letter_id AS id, CASE
        WHEN w.recovered_from_dead_letter_id IS DISTINCT FROM d.dead_letter_id THEN 'its item names another dead letter'
        WHEN NOT is_linked(d) THEN 'the dead letter is not linked to its item'
    END AS wrong
    FROM unnest($dead_letters::uuid[]) AS item (dead_letter_id)
    CROSS JOIN LATERAL dead_letter_by_id(item.dead_letter_id) AS d
    LEFT JOIN LATERAL (SELECT * FROM perspective_rows AS w WHERE w.event_work_id = d.source_id OFFSET 0) AS w ON true
) AS found
WHERE found.wrong IS NOT NULL
