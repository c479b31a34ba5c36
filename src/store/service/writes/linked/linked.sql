-- Images, without bodies, of the dead letters that a new one for these messages would settle (facts §1.9). The source
-- tables are listed because they lead the index on (source_table, source_id, ..).
SELECT d.image
FROM unnest($messages::uuid[]) AS message (id)
CROSS JOIN (VALUES ('wh_outbox'), ('wh_inbox'), ('broker'), ('wh_perspective_events')) AS source (source_table)
CROSS JOIN LATERAL (
    SELECT to_jsonb(d) - 'envelope' - 'metadata' AS image
    FROM wh_dead_letters AS d
    WHERE d.source_table = source.source_table AND d.source_id = message.id AND d.recovery_status IN (1, 3)
    OFFSET 0
) AS d
ORDER BY d.image ->> 'dead_letter_id'
