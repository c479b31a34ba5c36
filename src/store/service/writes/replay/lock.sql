-- Locks the rows that candidates.sql finds, and returns the streams of outbox messages. It never waits, so the order
-- does not matter.
SELECT d.id, CASE d.source_table WHEN 'wh_outbox' THEN d.stream_id END AS stream_id
FROM (
    SELECT d.*
    FROM asked
    CROSS JOIN LATERAL (
        SELECT d.dead_letter_id AS id, d.source_table, d.stream_id
        FROM wh_dead_letters AS d
        WHERE d.source_table = asked.source_table AND d.source_id = asked.source_id
        FOR UPDATE SKIP LOCKED
    ) AS d
    WHERE $has_source_index
    UNION ALL
    SELECT d.*
    FROM (
        SELECT d.dead_letter_id AS id, d.source_table, d.stream_id
        FROM asked
        JOIN wh_dead_letters AS d ON d.source_table = asked.source_table AND d.source_id = asked.source_id
        FOR UPDATE OF d SKIP LOCKED
    ) AS d
    WHERE NOT $has_source_index
) AS d
