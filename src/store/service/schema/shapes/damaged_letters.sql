-- The outbox dead letters that an older service has recovered, which damages their messages (facts §16.5). A replay
-- leaves the same values in the row, so only the audit log tells the two apart.
SELECT d.dead_letter_id, d.source_id, d.dead_lettered_at, d.recovered_at
FROM wh_dead_letters AS d
WHERE d.source_table = 'wh_outbox' AND d.recovered_at IS NOT NULL AND (
    SELECT count(*) FILTER (WHERE o.action = 'replay') <= count(*) FILTER (WHERE o.parameters ->> 'undoes' = 'replay')
    FROM recorded_items AS i
    JOIN recorded_operations AS o ON o.operation_id = i.operation_id
    WHERE i.dead_letter_id = d.dead_letter_id AND i.result = 'done'
)
