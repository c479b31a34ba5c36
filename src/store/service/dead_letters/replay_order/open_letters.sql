-- Lists the first dead letters whose messages have yet to run in these streams, and the given ones in any state.
--
-- The newest dead letter of a message stands for it. An import from a broker may have no stream of its own, so those
-- without one have to be opened. A damaged neighbour must not fail the statement, and counts as open if in doubt.
WITH member AS (
    -- Era B has no index for looking up the other dead letters of a message, but they are in the same stream.
    SELECT d.dead_letter_id, d.stream_id, d.queue, d.perspective_name, d.ordering_id, d.source_id, d.kind,
           (d.is_open
            AND d.dead_lettered_at = max(d.dead_lettered_at) OVER (PARTITION BY d.queue, d.source_id)) IS NOT FALSE AS is_open
    FROM (
        SELECT d.dead_letter_id, d.stream_id, d.source_id, d.perspective_name, d.dead_lettered_at,
               is_open(d) AND NOT is_replaced(d) AND NOT is_detached(d) AS is_open,
               ARRAY[hashtext(d.message_type COLLATE "C"), d.failure_reason, d.recovery_status, d.recovery_attempts] AS kind,
               CASE d.source_table WHEN 'broker' THEN 'wh_inbox' ELSE d.source_table END AS queue,
               CASE d.source_table WHEN 'wh_perspective_events' THEN d.envelope ->> 'event_id' ELSE d.source_id::text END
                   COLLATE "C" AS ordering_id
        FROM wh_dead_letters AS d
        WHERE d.stream_id = ANY ($streams)
        UNION ALL
        SELECT d.dead_letter_id, d.sent_stream_id, d.source_id, NULL, d.dead_lettered_at,
               is_open(d) AND NOT is_replaced(d) AND NOT is_detached(d),
               ARRAY[hashtext(d.message_type COLLATE "C"), d.failure_reason, d.recovery_status, d.recovery_attempts],
               'wh_inbox', d.source_id::text
        FROM streamless_letters AS d
        WHERE $any_received AND d.recovered_at IS NULL AND d.sent_stream_id = ANY ($streams)
    ) AS d
), chosen AS (
    -- Any earlier dead letter is enough to refuse a message, so a few stand for a long queue: the first of each kind, and
    -- those just ahead of a given one. The kind decides whether a dead letter has an order, and who requeues it.
    SELECT other.dead_letter_id, true AS is_open
    FROM (
        SELECT m.dead_letter_id, m.is_given,
               row_number() OVER (PARTITION BY m.stream_id, m.queue, m.perspective_name, m.kind, m.is_given ORDER BY m.version, m.ordering_id) AS place,
               lead(m.is_given) OVER (PARTITION BY m.stream_id, m.queue, m.perspective_name ORDER BY m.version, m.ordering_id) AS is_next_given
        FROM (
            SELECT m.*, m.dead_letter_id = ANY ($dead_letters) AS is_given,
                   -- Only the event store has the order of ids that contain no time.
                   CASE WHEN NOT is_uuid_v7(m.ordering_id)
                       THEN (SELECT e.version FROM event_rows AS e WHERE e.event_id = m.source_id) END AS version
            FROM member AS m
            WHERE m.is_open
        ) AS m
    ) AS other
    WHERE NOT other.is_given AND (other.place <= 100 OR other.is_next_given)
    UNION ALL
    SELECT m.dead_letter_id, m.is_open FROM member AS m WHERE m.dead_letter_id = ANY ($dead_letters)
    UNION ALL
    (SELECT asked.id, false FROM unnest($dead_letters::uuid[]) AS asked (id) EXCEPT SELECT m.dead_letter_id, false
     FROM member AS m)
)
SELECT d.dead_letter_id, d.source_table, d.source_id, d.sent_stream_id AS stream_id, coalesce(d.sent_type, '') AS message_type,
       coalesce(d.perspective_name, CASE WHEN kind.is_item THEN d.envelope ->> 'perspective_name' END) AS perspective_name,
       state.is_open, message.id AS ordering_id, event.version,
       CASE WHEN kind.is_received THEN d.envelope #>> '{event_data,sid}' END AS origin,
       CASE WHEN kind.is_received THEN origin_sequence_of(d.envelope -> 'event_data') END AS origin_sequence,
       (promoted.before ->> 'received_at')::timestamptz AS first_arrival,
       CASE
           WHEN NOT kind.is_received THEN NULL
           WHEN event.version IS NOT NULL OR was_refused_by_stream(d) THEN true
           ELSE (promoted.before ->> 'is_event')::boolean
       END AS is_event,
       event.version IS NOT NULL OR CASE
           WHEN promoted.before IS NOT NULL THEN promoted.before ->> 'chain_emitted_at' IS NOT NULL
           -- An event is stored at its first claim, unless its stream refuses it. It may have been removed since.
           ELSE d.source_table = 'wh_inbox' AND d.attempts_when_dlq > 0 AND NOT was_refused_by_stream(d)
       END IS TRUE AS was_stored,
       coalesce(d.dead_lettered_at, 'infinity') AS dead_lettered_at,
       coalesce(d.failure_reason, reason_code('unknown')) AS failure_reason,
       coalesce(d.recovery_attempts, 0) AS recovery_attempts,
       (has_status(d, 'pending') AND has_disposition(d, 'none', 'retry-now')
        AND coalesce(d.next_recovery_at <= now(), true)) IS TRUE AS is_due
FROM chosen
CROSS JOIN LATERAL sent_letter_by_id(chosen.dead_letter_id) AS d
CROSS JOIN LATERAL (
    SELECT is_projection_item(d) AS is_item, is_received(d) AS is_received
) AS kind
CROSS JOIN LATERAL (
    SELECT chosen.is_open AND CASE
        WHEN kind.is_item THEN (SELECT w.event_work_id FROM perspective_rows AS w WHERE w.event_work_id = d.source_id AND w.processed_at IS NULL)
        WHEN kind.is_received THEN (SELECT w.message_id FROM inbox_states AS w WHERE w.message_id = d.source_id AND w.processed_at IS NULL)
        ELSE (SELECT w.message_id FROM outbox_rows AS w WHERE w.message_id = d.source_id AND w.processed_at IS NULL)
    END IS NULL
    OFFSET 0
) AS state (is_open)
CROSS JOIN LATERAL (
    SELECT event_of(d)
    OFFSET 0
) AS message (id)
LEFT JOIN LATERAL (SELECT e.version FROM event_rows AS e WHERE e.event_id = message.id OFFSET 0) AS event ON true
LEFT JOIN LATERAL (
    -- A promotion records the inbox row as the service had it. The undo of a replay records one that whizbang made.
    SELECT i.before FROM recorded_items AS i
    WHERE kind.is_received AND event.version IS NULL AND i.dead_letter_id = d.dead_letter_id AND i.result = 'done'
      AND (SELECT o.action FROM recorded_operations AS o WHERE o.operation_id = i.operation_id) <> 'undo'
      AND NOT is_made_up_handler(i.before ->> 'handler_name')
    LIMIT 1
) AS promoted ON true
WHERE (state.is_open OR d.dead_letter_id = ANY ($dead_letters)) AND d.source_table IS NOT NULL
  AND d.source_id IS NOT NULL
