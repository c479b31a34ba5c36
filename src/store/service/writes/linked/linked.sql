-- Images, without bodies, of the dead letters that a new one for these messages would settle (facts §1.9). The source
-- tables are listed because they lead the index on (source_table, source_id, ..).
SELECT d.image
FROM unnest($messages::uuid[]) AS message (id)
CROSS JOIN unnest(source_tables()) AS source (source_table)
CROSS JOIN LATERAL (
    SELECT to_jsonb(d) - 'envelope' - 'metadata' AS image
    FROM wh_dead_letters AS d
    WHERE d.source_table = source.source_table AND d.source_id = message.id AND has_recovery_status(d, 'recovering', 'recovered')
    OFFSET 0
) AS d
ORDER BY d.image ->> 'dead_letter_id'
