-- For received messages that are not in the event store, finds out whether later events of their streams are stored.
-- An event is later by the sequence of the same origin, or else by its UUIDv7.
SELECT d.dead_letter_id, stored.any IS NOT NULL AS is_stored, requeued.any IS NOT NULL AS follows_requeued
FROM unnest($dead_letters::uuid[], $arrival_times::timestamptz[]) AS asked (dead_letter_id, received_at)
CROSS JOIN LATERAL (
    SELECT d.dead_letter_id, d.source_id, d.sent_stream_id, lower(d.envelope #>> '{event_data,sid}') AS origin,
           origin_sequence_of(d.envelope -> 'event_data') AS sequence,
           is_uuid_v7(d.source_id) AS has_ordered_id
    FROM dead_letters_as_sent AS d
    WHERE d.dead_letter_id = asked.dead_letter_id
    OFFSET 0
) AS d
LEFT JOIN LATERAL (
    SELECT true AS any
    -- Later events are at the end of the stream, which may be very long.
    FROM (SELECT * FROM event_rows AS e WHERE e.stream_id = d.sent_stream_id ORDER BY e.version DESC LIMIT 100) AS e
    -- An event that was stored before this one arrived had not overtaken it.
    WHERE coalesce(e.created_at >= asked.received_at, true) AND coalesce(
        CASE WHEN e.origin_service_id::text = d.origin THEN nullif(e.origin_commit_sequence, 0) > d.sequence END,
        d.has_ordered_id AND is_uuid_v7(e.event_id) AND e.event_id > d.source_id
    )
    LIMIT 1
) AS stored ON true
LEFT JOIN LATERAL (
    -- An earlier event has arrived anew since this one first arrived.
    SELECT true AS any
    FROM inbox_states AS s
    WHERE s.stream_id = d.sent_stream_id AND s.processed_at IS NULL AND s.is_unstored AND s.received_at > asked.received_at
      AND d.has_ordered_id AND is_uuid_v7(s.message_id) AND s.message_id < d.source_id
      AND (
          SELECT true FROM wh_dead_letters AS earlier
          WHERE is_received(earlier) AND earlier.source_id = s.message_id
          LIMIT 1
      )
    LIMIT 1
) AS requeued ON true
