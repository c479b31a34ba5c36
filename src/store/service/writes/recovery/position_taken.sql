-- Messages that share a position with another waiting message of their stream, which leaves their order undefined.
SELECT d.dead_letter_id AS id, 'another message has its place in the stream now, and only the tail is free' AS wrong
FROM unnest($dead_letters::uuid[]) AS item (dead_letter_id)
CROSS JOIN LATERAL dead_letter_by_id(item.dead_letter_id) AS d
-- With a plain join, the planner may run the search below for every row of the outbox.
CROSS JOIN LATERAL (SELECT * FROM outbox_rows AS w WHERE w.message_id = d.source_id OFFSET 0) AS w
WHERE (
    -- After an equality the planner would drop the ORDER BY, and could then choose any index of a drained queue.
    SELECT true FROM outbox_rows AS o
    WHERE o.stream_id = w.stream_id AND o.emission_position BETWEEN w.emission_position AND w.emission_position
      AND o.message_id <> w.message_id AND o.processed_at IS NULL AND o.published_at IS NULL
    ORDER BY o.emission_position
    LIMIT 1
)
