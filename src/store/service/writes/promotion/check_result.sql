-- Returns one row for each promoted message that differs from the plan.
SELECT found.id, found.wrong
FROM (
    SELECT d.dead_letter_id AS id, CASE
        WHEN is_in_work_table(d) THEN 'the message is still in its table'
        WHEN d.stream_id IS DISTINCT FROM (d.before ->> 'stream_id')::uuid THEN 'stream_id'
        WHEN d.before ->> 'event_id' IS DISTINCT FROM d.envelope ->> 'event_id' THEN 'event_id'
        WHEN NOT is_same_json(d.before -> 'event_data', d.envelope -> 'event_data') THEN 'event_data'
        WHEN NOT is_same_json(d.before -> 'metadata', d.envelope -> 'metadata') THEN 'metadata'
        WHEN d.before ->> 'message_type' <> d.message_type THEN 'message_type'
        WHEN d.before ->> 'destination' IS DISTINCT FROM d.destination THEN 'destination'
        WHEN recovery_follows_message() AND (
            SELECT count(*) FROM wh_dead_letters AS o
            WHERE o.source_table = d.source_table AND o.source_id = d.source_id AND o.dead_letter_id <> d.dead_letter_id
              AND has_recovery_status(o, 'recovering')
        ) > 0 THEN 'an older dead letter of it is still linked to the message'
    END AS wrong
    FROM promoted AS d
) AS found
WHERE found.wrong IS NOT NULL
