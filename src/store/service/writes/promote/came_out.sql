-- needs: wh_dead_letters, wh_outbox, wh_inbox, wh_perspective_events, whizbang_operator
-- Returns one row for each promoted message that differs from the plan.
-- $1 operation  $2 the new dead letters  $3 whether the service settles older linked dead letters (facts §1.9)
SELECT found.id, found.wrong
FROM (
    SELECT d.dead_letter_id AS id, CASE
        WHEN w.left_behind IS NOT NULL THEN 'the message is still in its table'
        WHEN d.stream_id IS DISTINCT FROM (i.before ->> 'stream_id')::uuid THEN 'stream_id'
        WHEN i.before ->> 'event_id' IS DISTINCT FROM d.envelope ->> 'event_id' THEN 'event_id'
        WHEN i.before -> 'event_data' IS DISTINCT FROM d.envelope -> 'event_data' THEN 'event_data'
        WHEN i.before -> 'metadata' IS DISTINCT FROM d.envelope -> 'metadata' THEN 'metadata'
        WHEN i.before ->> 'message_type' <> d.message_type THEN 'message_type'
        WHEN i.before ->> 'destination' IS DISTINCT FROM d.destination THEN 'destination'
        WHEN $3 AND (
            SELECT count(*) FROM wh_dead_letters AS o
            WHERE o.source_table = d.source_table AND o.source_id = d.source_id AND o.dead_letter_id <> d.dead_letter_id
              AND o.recovery_status = 1
        ) > 0 THEN 'an older dead letter of it is still linked to the message'
    END AS wrong
    FROM unnest($2::uuid[]) AS item (dead_letter_id)
    CROSS JOIN LATERAL (SELECT * FROM wh_dead_letters AS d WHERE d.dead_letter_id = item.dead_letter_id OFFSET 0) AS d
    JOIN whizbang_operator.items AS i ON i.operation_id = $1 AND i.message_id = d.source_id
        AND d.source_table = CASE i.source_table WHEN 'perspective' THEN 'wh_perspective_events' ELSE 'wh_' || i.source_table END
    CROSS JOIN LATERAL (
        SELECT CASE d.source_table
            WHEN 'wh_outbox' THEN (SELECT w.message_id FROM wh_outbox AS w WHERE w.message_id = d.source_id)
            WHEN 'wh_inbox' THEN (SELECT w.message_id FROM wh_inbox AS w WHERE w.message_id = d.source_id)
            ELSE (SELECT w.event_work_id FROM wh_perspective_events AS w WHERE w.event_work_id = d.source_id)
        END AS left_behind
    ) AS w
) AS found
WHERE found.wrong IS NOT NULL
