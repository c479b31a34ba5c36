-- Like check_linked_outbox.sql, for the inbox.
SELECT found.id, found.wrong
FROM (
    SELECT r.dead_letter_id AS id, CASE
        WHEN s.recovered_from_dead_letter_id IS DISTINCT FROM r.dead_letter_id THEN 'its message names another dead letter'
        WHEN NOT is_linked(d) THEN 'the dead letter is not linked to its message'
        WHEN w.handler_name IS DISTINCT FROM r.known ->> 'handler_name' THEN 'handler_name'
        WHEN w.is_event <> (r.known ->> 'is_event')::boolean THEN 'is_event'
        WHEN NOT is_same_json(w.scope, r.known -> 'scope') THEN 'scope'
        WHEN w.flags <> (r.known ->> 'flags')::int THEN 'flags'
    END AS wrong
    FROM replayed AS r
    CROSS JOIN LATERAL dead_letter_by_id(r.dead_letter_id) AS d
    LEFT JOIN LATERAL (SELECT * FROM inbox_rows AS w WHERE w.message_id = r.source_id OFFSET 0) AS w ON true
    LEFT JOIN LATERAL (SELECT * FROM inbox_states AS s WHERE s.message_id = r.source_id OFFSET 0) AS s ON true
) AS found
WHERE found.wrong IS NOT NULL
