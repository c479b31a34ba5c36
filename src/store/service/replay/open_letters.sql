-- Lists the dead letters whose messages have yet to run in these streams, and the given ones in any state.
--
-- The newest dead letter of a message stands for it. An import from a broker may have no stream of its own, so those
-- without one have to be opened. A damaged neighbour must not fail the statement, and counts as open if in doubt.
-- $1 dead letters  $2 their streams  $3 some of them were received  $4 status 1 means that the message was requeued
SELECT d.dead_letter_id, d.source_table, d.source_id, d.sent_stream_id AS stream_id, coalesce(d.sent_type, '') AS message_type,
       coalesce(d.perspective_name, CASE WHEN kind.is_item THEN d.envelope ->> 'perspective_name' END) AS perspective_name,
       state.is_open IS NOT FALSE AS is_open, message.id AS ordering_id, event.version,
       CASE WHEN kind.is_received THEN d.envelope #>> '{event_data,sid}' END AS origin,
       CASE WHEN kind.is_received THEN nullif(substring(d.envelope #>> '{event_data,sseq}' FROM '^\d{1,18}$')::bigint, 0) END AS origin_sequence,
       CASE
           WHEN NOT kind.is_received THEN NULL
           WHEN event.version IS NOT NULL OR d.failure_reason IN (22, 25, 26, 27) THEN true
           ELSE (promoted.before ->> 'is_event')::boolean
       END AS is_event,
       event.version IS NOT NULL OR CASE
           WHEN promoted.before IS NOT NULL THEN promoted.before ->> 'chain_emitted_at' IS NOT NULL
           -- An event is stored at its first claim, unless its stream refuses it. It may have been removed since.
           ELSE d.source_table = 'wh_inbox' AND d.attempts_when_dlq > 0 AND d.failure_reason NOT IN (22, 25, 26, 27)
       END IS TRUE AS was_stored,
       coalesce(d.dead_lettered_at, 'infinity') AS dead_lettered_at, coalesce(d.failure_reason, 99) AS failure_reason,
       coalesce(d.recovery_attempts, 0) AS recovery_attempts,
       (d.recovery_status = 0 AND d.operator_disposition IN (0, 1) AND coalesce(d.next_recovery_at <= now(), true)) IS TRUE AS is_due
FROM (
    SELECT d.* FROM dead_letters_as_sent AS d WHERE d.stream_id = ANY ($2) AND d.recovered_at IS NULL AND d.dead_letter_id <> ALL ($1)
    UNION ALL
    SELECT d.* FROM streamless_letters AS d
    WHERE $3 AND d.recovered_at IS NULL AND d.recovery_status IN (0, 2) AND d.sent_stream_id = ANY ($2) AND d.dead_letter_id <> ALL ($1)
    UNION ALL
    SELECT d.*
    FROM unnest($1::uuid[]) AS asked (id)
    CROSS JOIN LATERAL (SELECT * FROM dead_letters_as_sent AS d WHERE d.dead_letter_id = asked.id OFFSET 0) AS d
) AS d
CROSS JOIN LATERAL (
    SELECT d.source_table = 'wh_perspective_events' AS is_item, d.source_table IN ('wh_inbox', 'broker') AS is_received
) AS kind
CROSS JOIN LATERAL (
    SELECT d.recovered_at IS NULL AND d.recovery_status NOT IN (3, 4) AND d.operator_disposition <> 3
       AND NOT ($4 AND d.recovery_status = 1)
       AND CASE
           WHEN kind.is_item THEN (SELECT w.event_work_id FROM perspective_rows AS w WHERE w.event_work_id = d.source_id AND w.processed_at IS NULL)
           WHEN kind.is_received THEN (SELECT w.message_id FROM inbox_states AS w WHERE w.message_id = d.source_id AND w.processed_at IS NULL)
           ELSE (SELECT w.message_id FROM outbox_rows AS w WHERE w.message_id = d.source_id AND w.processed_at IS NULL)
       END IS NULL
       AND (
           SELECT true FROM wh_dead_letters AS newer
           WHERE newer.source_table = ANY (CASE WHEN kind.is_received THEN '{wh_inbox,broker}' ELSE ARRAY[d.source_table] END)
             AND newer.source_id = d.source_id AND newer.dead_lettered_at > d.dead_lettered_at
           LIMIT 1
       ) IS NULL
    OFFSET 0
) AS state (is_open)
CROSS JOIN LATERAL (
    SELECT CASE
        WHEN kind.is_item THEN substring(d.envelope ->> 'event_id' FROM '^[0-9A-Fa-f]{8}(?:-[0-9A-Fa-f]{4}){3}-[0-9A-Fa-f]{12}$')::uuid
        ELSE d.source_id
    END
    OFFSET 0
) AS message (id)
LEFT JOIN LATERAL (SELECT e.version FROM event_rows AS e WHERE e.event_id = message.id OFFSET 0) AS event ON true
LEFT JOIN LATERAL (
    -- Only a promotion records an inbox row together with its dead letter.
    SELECT i.before FROM recorded_items AS i
    WHERE kind.is_received AND event.version IS NULL AND i.dead_letter_id = d.dead_letter_id AND i.result = 'done'
      AND i.before ->> 'handler_name' NOT IN ('recovered', 'broker-recovered')
    LIMIT 1
) AS promoted ON true
WHERE (state.is_open IS NOT FALSE OR d.dead_letter_id = ANY ($1)) AND d.source_table IS NOT NULL AND d.source_id IS NOT NULL
