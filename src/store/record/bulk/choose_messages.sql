-- Like choose_dead_letters.sql, with one dead letter per message: the newest unrecovered one or, if recovered messages
-- are included, the newest. A dead letter that the service holds because a newer one arrived counts as recovered
-- (facts §6.32).
-- $20 operation  $21 include recovered messages  $22 the service holds older dead letters
INSERT INTO whizbang_operator.members (operation_id, ordinal, id, source_table, message_id, stream_id)
SELECT $20, row_number() OVER (ORDER BY d.stream_id, d.event_id COLLATE "C", d.source_id, d.dead_letter_id) - 1,
       d.dead_letter_id, d.source_table, d.source_id, d.stream_id
FROM (
    SELECT DISTINCT ON (d.source_table, d.source_id) d.dead_letter_id, d.source_table, d.source_id, d.stream_id,
           CASE d.source_table WHEN 'wh_perspective_events' THEN d.envelope ->> 'event_id' END AS event_id
    FROM passing AS d
    CROSS JOIN LATERAL (
        SELECT d.recovered_at IS NULL AND d.recovery_status <> 3
               AND NOT ($22 AND d.recovery_status = 2 AND d.operator_disposition = 2 AND d.dead_lettered_at < (
                   SELECT max(other.dead_lettered_at)
                   FROM wh_dead_letters AS other
                   WHERE other.source_table = d.source_table AND other.source_id = d.source_id
               ))
    ) AS state (unrecovered)
    WHERE $21 OR unrecovered
    ORDER BY d.source_table, d.source_id, unrecovered DESC, d.dead_lettered_at DESC, d.dead_letter_id DESC
) AS d
