-- Extra checks after the service's own recovery. Returns one row for each message that differs from the plan.
SELECT found.id, found.wrong
FROM (
    SELECT d.dead_letter_id AS id, CASE
        WHEN w.recovered_from_dead_letter_id IS DISTINCT FROM d.dead_letter_id THEN 'its message names another dead letter'
        WHEN NOT is_linked(d) THEN 'the dead letter is not linked to its message'
        -- The recovery may fill in a missing type.
        WHEN w.envelope_type IS DISTINCT FROM d.envelope ->> 'envelope_type'
            AND w.envelope_type IS DISTINCT FROM coalesce(d.envelope ->> 'envelope_type', default_envelope_type(d.message_type))
            THEN 'envelope_type'
        WHEN NOT is_same_json(w.scope, d.envelope -> 'scope') THEN 'scope'
        WHEN w.is_event <> (d.envelope ->> 'is_event')::boolean THEN 'is_event'
        WHEN w.flags <> (d.envelope ->> 'flags')::int THEN 'flags'
        WHEN w.coalesce_group IS NOT NULL THEN 'coalesce_group'
        -- Without a stream there is nothing to append it to.
        WHEN w.is_event AND w.stream_id IS NOT NULL AND (SELECT e.event_id FROM wh_event_store AS e WHERE e.event_id = w.message_id) IS NULL
            THEN 'its event is not in the event store'
    END AS wrong
    FROM unnest($dead_letters::uuid[]) AS item (dead_letter_id)
    CROSS JOIN LATERAL dead_letter_by_id(item.dead_letter_id) AS d
    LEFT JOIN LATERAL (SELECT * FROM outbox_rows AS w WHERE w.message_id = d.source_id OFFSET 0) AS w ON true
) AS found
WHERE found.wrong IS NOT NULL
