-- Finds the older dead letters of the same messages, from which the service could requeue them. Someone's hold already
-- prevents that, and stays theirs. The source tables are listed because they lead the index on (source_table, source_id).
SELECT older.dead_letter_id AS id
FROM unnest($ids::uuid[]) AS decided (id)
JOIN wh_dead_letters AS d ON d.dead_letter_id = decided.id
CROSS JOIN unnest(source_tables()) AS source (source_table)
CROSS JOIN LATERAL (
    SELECT older.dead_letter_id
    FROM wh_dead_letters AS older
    WHERE older.source_table = source.source_table AND older.source_id = d.source_id
      AND (older.dead_lettered_at, older.dead_letter_id) < (d.dead_lettered_at, d.dead_letter_id)
      AND (is_fetchable(older) OR is_in_cohort(older)) AND NOT is_back_in_queue(older)
    OFFSET 0
) AS older
WHERE older.dead_letter_id NOT IN (SELECT unnest($ids))
