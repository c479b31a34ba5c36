-- Whether a recently paused message has died since, and whether one has a neighbour that doesn't wait for it (facts
-- §18.1). The all-clear comes half an hour after a pause has ended. A sample keeps a large pause cheap.
SELECT bool_or((
           SELECT true FROM wh_dead_letters AS d
           WHERE d.stream_id = i.stream_id AND d.source_id = i.message_id AND d.dead_lettered_at > i.started_at
           LIMIT 1
       )) IS TRUE AS has_dead_letter,
       bool_or((
           SELECT true FROM outbox_rows AS w
           JOIN outbox_rows AS tied ON tied.stream_id = w.stream_id AND tied.created_at = w.created_at
           WHERE $keeps_order AND w.message_id = i.message_id AND tied.message_id <> w.message_id AND is_in_line(tied)
           LIMIT 1
       )) IS TRUE AS has_tie
FROM (
    SELECT i.message_id, i.stream_id, o.started_at
    FROM whizbang_operator.operations AS o
    JOIN whizbang_operator.items AS i ON i.operation_id = o.operation_id
    WHERE o.service = $service AND is_pause(o) AND park_end_of(o) > now() - interval '1 hour' AND i.result = 'done'
    LIMIT 5000
) AS i
