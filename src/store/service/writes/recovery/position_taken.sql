-- Messages that share a position with another waiting message of their stream, which leaves their order undefined.
SELECT d.dead_letter_id AS id, 'another message has its place in the stream now, and only the tail is free' AS wrong
FROM wh_dead_letters AS d
JOIN outbox_rows AS w ON w.message_id = d.source_id
WHERE d.dead_letter_id = ANY ($dead_letters) AND (
    SELECT count(*) FROM outbox_rows AS o
    WHERE o.stream_id = w.stream_id AND o.emission_position = w.emission_position AND o.message_id <> w.message_id
      AND o.processed_at IS NULL AND o.published_at IS NULL
) > 0
