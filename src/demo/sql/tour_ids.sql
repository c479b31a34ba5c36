-- The ids that the tour uses: the parked row, the newest outbox dead letter, and the latest operation.
SELECT parked.message_id AS parked_message, parked.stream_id AS parked_stream, dead.dead_letter_id AS dead_letter,
       (SELECT operation_id FROM whizbang_operator.operations ORDER BY started_at DESC LIMIT 1) AS last_operation
FROM (SELECT i.message_id, i.stream_id
      FROM whizbang_operator.operations AS o JOIN whizbang_operator.items AS i USING (operation_id)
      WHERE o.action = 'park' ORDER BY o.started_at LIMIT 1) AS parked,
     (SELECT d.dead_letter_id FROM orders.wh_dead_letters AS d
      WHERE d.source_table = 'wh_outbox' AND d.recovered_at IS NULL ORDER BY d.dead_lettered_at DESC, d.dead_letter_id DESC LIMIT 1) AS dead
