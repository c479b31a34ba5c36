-- Finds the dead letters that name one of these sagas.
SELECT named.*
FROM (
    SELECT saga_id_of_letter($path, d) AS saga_id, d.source_id AS message_id, d.stream_id,
           CASE d.source_table WHEN 'wh_outbox' THEN 1 WHEN 'wh_perspective_events' THEN 3 ELSE 2 END AS place,
           d.dead_lettered_at AS at, d.dead_letter_id
    FROM wh_dead_letters AS d
) AS named
WHERE named.saga_id = ANY ($saga_ids)
LIMIT $limit
