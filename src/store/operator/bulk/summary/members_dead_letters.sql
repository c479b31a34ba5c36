-- The dead letter members of an operation, with the attributes that a plan groups by. The program counts them, because
-- only it can compute error signatures. Errors repeat in most outages, so a text is omitted if one of the previous four
-- rows has it.
SELECT m.id, m.source_table, m.failure_reason, m.message_type, m.perspective_name, m.at,
       m.next_recovery, m.due, m.hash,
       CASE WHEN m.hash IN (m.hash_1, m.hash_2, m.hash_3, m.hash_4) THEN NULL ELSE error_start(m.error) END AS error_text
FROM (
    SELECT m.*, lag(m.hash, 1) OVER () AS hash_1, lag(m.hash, 2) OVER () AS hash_2, lag(m.hash, 3) OVER () AS hash_3,
           lag(m.hash, 4) OVER () AS hash_4
    FROM (
        SELECT d.dead_letter_id AS id, d.source_table, d.failure_reason, d.message_type, d.perspective_name,
               d.dead_lettered_at AS at, next_recovery_of(d) AS next_recovery,
               d.next_recovery_at IS NULL OR d.next_recovery_at <= now() AS due,
               hashtextextended(d.error_text COLLATE "C", 0) AS hash, d.error_text AS error
        FROM wh_dead_letters AS d
        WHERE d.dead_letter_id = ANY ($ids)
        OFFSET 0
    ) AS m
) AS m
