-- Finds the stream of a message that exists only as a dead letter.
SELECT d.source_table, d.stream_id, d.source_id AS message_id, d.dead_letter_id,
       (SELECT count(*) FROM wh_dead_letters AS o WHERE o.stream_id = d.stream_id AND stands_for_message(o))
           AS dead_letters
FROM wh_dead_letters AS d
WHERE d.source_table = ANY (source_tables()) AND d.source_id = $message
ORDER BY d.dead_lettered_at DESC, d.dead_letter_id DESC
LIMIT 1
