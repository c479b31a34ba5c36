-- Lists the first dead letters whose messages have yet to run in these streams, and the given ones in any state, with
-- what is known about their order.
--
-- A damaged neighbour must not fail the statement, so any column may be null. If in doubt, it counts as open.
WITH letter AS NOT MATERIALIZED (
    SELECT d.stream_id, letter_order_columns(d) FROM wh_dead_letters AS d WHERE d.stream_id = ANY ($streams)
    UNION ALL
    -- An import from a broker may have its stream only in its envelope.
    SELECT d.sent_stream_id, letter_order_columns(d)
    FROM streamless_letters AS d
    WHERE $any_received AND d.recovered_at IS NULL AND d.sent_stream_id = ANY ($streams)
      AND d.dead_letter_id <> ALL ($dead_letters)
    UNION ALL
    SELECT d.sent_stream_id, letter_order_columns(d)
    FROM dead_letters_as_sent AS d
    WHERE d.dead_letter_id = ANY ($dead_letters) AND (d.stream_id = ANY ($streams)) IS NOT TRUE
), member AS (
    SELECT m.*
    FROM (
        -- The newest dead letter of a message stands for it. Whizbang 0.962.0 has no index to look up the others, but
        -- they are in the same stream.
        SELECT l.*, l.dead_letter_id = ANY ($dead_letters) AS is_given,
               ((l.is_unclosed OR l.queue = 'wh_outbox' AND l.source_id = ANY ($awaiting_resend))
                AND l.dead_lettered_at = max(l.dead_lettered_at) OVER same_message) IS NOT FALSE AS has_yet_to_run,
               bool_or(l.queue = 'wh_outbox' AND l.emitted_at IS NULL AND l.version IS NULL)
                   OVER (PARTITION BY l.stream_id) AS needs_saved_places
        FROM letter AS l
        WINDOW same_message AS (PARTITION BY l.queue, l.source_id)
    ) AS m
    WHERE m.has_yet_to_run OR m.is_given
), ranked AS (
    SELECT m.*, promoted.created_at, promoted.emission_position
    FROM in_emission_order(member) AS m
    LEFT JOIN LATERAL (
        -- The audit log has the places of the messages that whizbang promoted from the outbox.
        SELECT (i.before ->> 'created_at')::timestamptz AS created_at,
               (i.before ->> 'emission_position')::bigint AS emission_position
        FROM recorded_items AS i
        WHERE m.needs_saved_places AND m.queue = 'wh_outbox' AND i.dead_letter_id = m.dead_letter_id AND i.result = 'done'
          AND i.before ? 'created_at'
        LIMIT 1
    ) AS promoted ON true
), chosen AS (
    -- Any earlier dead letter is enough to refuse a message, so a few stand for a long queue: the first 100 of each
    -- kind, and those just ahead of a given one.
    SELECT m.*
    FROM (
        SELECT m.dead_letter_id, m.is_given, m.has_yet_to_run, m.emitted_at, m.created_at, m.emission_position,
               CASE WHEN m.version < first_unstored_version() THEN m.version END AS version,
               CASE WHEN m.has_known_place OR m.queue = 'wh_perspective_events' AND m.ordering_id IS NOT NULL
                    THEN m.emission_rank END AS emission_rank,
               row_number() OVER same_kind AS place, lead(m.is_given) OVER lane AS is_ahead_of_given
        FROM ranked AS m
        WINDOW lane AS (PARTITION BY m.stream_id, m.queue, m.perspective_name
                        ORDER BY m.created_at, m.emission_position, m.emission_rank),
               same_kind AS (PARTITION BY m.stream_id, m.queue, m.perspective_name, m.kind, m.is_given
                             ORDER BY m.created_at, m.emission_position, m.emission_rank)
    ) AS m
    WHERE m.is_given OR m.place <= 100 OR m.is_ahead_of_given
)
SELECT d.dead_letter_id, d.source_table, d.source_id, d.sent_stream_id AS stream_id,
       coalesce(d.sent_type, '') AS message_type,
       CASE WHEN is_projection_item(d) THEN projection_of(d) ELSE d.perspective_name END AS perspective_name,
       message.has_yet_to_run, chosen.emission_rank, chosen.version,

       -- What orders a received event that the service has yet to store.
       CASE WHEN is_received(d) THEN d.envelope #>> '{event_data,sid}' END AS origin,
       CASE WHEN is_received(d) THEN origin_sequence_of(d.envelope -> 'event_data') END AS origin_sequence,
       CASE WHEN is_received(d) THEN origin_version_of(d.envelope -> 'event_data') END AS origin_version,
       chosen.emitted_at,
       coalesce((promoted.before ->> 'received_at')::timestamptz, chosen.created_at) AS first_arrival,
       chosen.emission_position AS first_position,
       CASE
           WHEN NOT is_received(d) THEN NULL
           WHEN chosen.version IS NOT NULL OR was_refused_by_stream(d) THEN true
           ELSE (promoted.before ->> 'is_event')::boolean
       END AS is_event,
       chosen.version IS NOT NULL OR CASE
           WHEN promoted.before IS NOT NULL THEN promoted.before ->> 'chain_emitted_at' IS NOT NULL
           -- An event is stored at its first claim, unless its stream refuses it. It may have been removed since.
           ELSE d.source_table = 'wh_inbox' AND d.attempts_when_dlq > 0 AND NOT was_refused_by_stream(d)
       END IS TRUE AS was_stored,

       -- Whether and when the service requeues it.
       coalesce(d.dead_lettered_at, 'infinity') AS dead_lettered_at,
       coalesce(d.failure_reason, reason_code('unknown')) AS failure_reason,
       coalesce(d.recovery_attempts, 0) AS recovery_attempts,
       (has_recovery_status(d, 'pending') AND has_disposition(d, 'none', 'retry-now')
        AND coalesce(d.next_recovery_at <= now(), true)) IS TRUE AS is_due,
       CASE WHEN NOT chosen.is_given THEN status_of(d) = 'on-hold' END IS TRUE AS is_on_hold
FROM chosen
CROSS JOIN LATERAL sent_letter_by_id(chosen.dead_letter_id) AS d
CROSS JOIN LATERAL (
    -- A message that waits in its queue will run without its dead letter. The OFFSET evaluates this only once.
    SELECT chosen.has_yet_to_run AND NOT waits_in_work_table(d) AS has_yet_to_run OFFSET 0
) AS message
LEFT JOIN LATERAL (
    -- A promotion records the inbox row as the service had it. The undo of a replay records one that whizbang made.
    SELECT i.before FROM recorded_items AS i
    WHERE is_received(d) AND chosen.version IS NULL AND i.dead_letter_id = d.dead_letter_id AND i.result = 'done'
      AND (SELECT o.action FROM recorded_operations AS o WHERE o.operation_id = i.operation_id) <> 'undo'
      AND NOT is_made_up_handler(i.before ->> 'handler_name')
    LIMIT 1
) AS promoted ON true
WHERE (message.has_yet_to_run OR chosen.is_given)
  AND d.source_table IS NOT NULL AND d.source_id IS NOT NULL
