-- For received messages that are not in the event store, finds out whether later events of their streams are stored.
SELECT d.dead_letter_id, stored.last_at IS NOT NULL AS is_stored,
       (stored.last_at >= d.dead_lettered_at) IS TRUE AS is_stored_since, requeued.any IS NOT NULL AS follows_requeued
FROM unnest($dead_letters::uuid[], $arrival_times::timestamptz[]) AS asked (dead_letter_id, received_at)
CROSS JOIN LATERAL (
    SELECT d.dead_letter_id, d.dead_lettered_at, d.sent_stream_id, letter_sending_columns(d)
    FROM dead_letters_as_sent AS d
    WHERE d.dead_letter_id = asked.dead_letter_id
    OFFSET 0
) AS d
LEFT JOIN LATERAL (
    SELECT max(coalesce(e.created_at, 'infinity')) AS last_at
    -- Later events are at the end of the stream, which may be very long.
    FROM (SELECT * FROM event_rows AS e WHERE e.stream_id = d.sent_stream_id ORDER BY e.version DESC LIMIT 100) AS e
    CROSS JOIN LATERAL (SELECT event_sending_columns(e)) AS other
    -- An event that was stored before this one arrived had not overtaken it.
    WHERE coalesce(e.created_at >= asked.received_at, true) AND was_sent_after(other, d)
) AS stored ON true
LEFT JOIN LATERAL (
    -- An earlier event has arrived anew since this one first arrived.
    SELECT true AS any
    FROM inbox_states AS s
    WHERE s.stream_id = d.sent_stream_id AND s.processed_at IS NULL AND s.is_unstored AND s.received_at > asked.received_at
      AND (
          SELECT true FROM wh_dead_letters AS earlier
          CROSS JOIN LATERAL (SELECT letter_sending_columns(earlier)) AS other
          WHERE is_received(earlier) AND earlier.source_id = s.message_id AND was_sent_after(d, other)
          LIMIT 1
      )
    LIMIT 1
) AS requeued ON true
