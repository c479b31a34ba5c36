-- Finds rows that are not valid UTF-8 in a SQL_ASCII database, where a regular expression matches bytes.
SELECT r.place || ' ' || r.id AS name
FROM (
    SELECT 'dead letter' AS place, d.dead_letter_id AS id, d::text AS bytes
    FROM wh_dead_letters AS d
    UNION ALL
    SELECT 'outbox message', o.message_id, concat(o.error, o.message_type) FROM outbox_rows AS o WHERE o.error IS NOT NULL
    UNION ALL
    SELECT 'inbox message', i.message_id, concat(i.error, i.message_type) FROM inbox_rows AS i WHERE i.error IS NOT NULL
) AS r
WHERE r.bytes COLLATE "C" !~ '^(?:[\x01-\x7F]|[\xC2-\xDF][\x80-\xBF]|[\xE0-\xEF][\x80-\xBF]{2}|[\xF0-\xF4][\x80-\xBF]{3})*$'
LIMIT 10
