-- Lists the received events of these streams that the service has yet to store, in the order of their arrival.
SELECT stream.id AS stream_id, s.received_at, inbox_sending_columns(w),
       (
           SELECT true FROM wh_dead_letters AS d WHERE is_received(d) AND d.source_id = s.message_id LIMIT 1
       ) IS NOT NULL AS was_requeued
FROM unnest($streams::uuid[]) AS stream (id)
CROSS JOIN LATERAL (
    SELECT s.message_id, s.received_at
    FROM inbox_states AS s
    WHERE s.stream_id = stream.id AND s.processed_at IS NULL AND s.is_unstored
    ORDER BY s.received_at, s.message_id
    LIMIT $max_per_stream
) AS s
CROSS JOIN LATERAL (SELECT * FROM inbox_rows AS w WHERE w.message_id = s.message_id OFFSET 0) AS w
