-- Follows a definition of `message`, with the columns of dead letters. Reads what the service knows about each message
-- and its stream, to tell whether it can and should run again (facts §1.17, §1.18, §1.20).
--
-- Scalar subqueries and OFFSET 0 keep the planner from scanning whole tables for a few thousand messages.
, newest_event AS MATERIALIZED (
    -- The flags of each stream's newest event that isn't compacted. The planner may sort a whole stream to find it, so
    -- that must happen only once.
    SELECT jsonb_object_agg(stream.id, (
        SELECT e.flags FROM event_rows AS e
        WHERE e.stream_id = stream.id AND NOT is_compacted(e.flags)
        ORDER BY e.version DESC
        LIMIT 1
    )) AS flags_by_stream
    FROM (SELECT DISTINCT m.stream_id FROM message AS m WHERE m.stream_id IS NOT NULL) AS stream (id)
)
SELECT
    m.dead_letter_id AS id, m.source_table, m.stream_id, m.failure_reason, known.is_event,
    event.event_id IS NOT NULL AS is_stored, is_uuid_v7(m.source_id) IS TRUE AS has_uuid_v7,
    coalesce(m.source_table = 'wh_inbox' AND m.attempts_when_dlq > 0, false) AS was_claimed,
    has_begun_receptors(m) AS began_receptors, m.last_recovery_at IS NOT NULL AS was_requeued,
    m.dead_lettered_at, m.is_published IS TRUE AS is_published,

    -- The body. The type of an offloaded message may already be that of the original one (facts §15.4).
    (is_projection_item(m) AND lacks_body(event.event_id)) IS TRUE AS body_gone,
    coalesce(m.source_table = 'broker' AND m.envelope #> '{event_data,BodyUnavailable}' = 'true', false) AS body_unavailable,
    CASE WHEN is_received(m)
          AND (is_claim_type(m.message_type) OR m.envelope #> '{event_data,p}' ?& '{Claim,OriginalTypeName}')
         THEN concat_ws(', ', m.envelope #>> '{event_data,p,Claim,ProviderName}',
                              m.envelope #>> '{event_data,p,Claim,StorageKey}')
    END AS offloaded_to,

    -- The stream. A marker for all projections, '*', is its purge.
    (SELECT p.purged_at FROM purge_markers AS p WHERE p.stream_id = m.stream_id AND p.perspective_name = '*') AS purged_at,
    stream.sealed_at, coalesce(stream.state = 'Archived', false) AS archived, stream.restore_state, stream.restore_error,
    coalesce(stream.has_lost_events, false) AS has_lost_events,
    -- Whether the message is older than all that is left of the stream, which loses its oldest events first.
    stream.has_lost_events IS TRUE AND (
        SELECT was_sent_after(oldest, sent)
        FROM (
            SELECT event_sending_columns(e) FROM event_rows AS e WHERE e.stream_id = m.stream_id ORDER BY e.version LIMIT 1
        ) AS oldest
    ) IS NOT FALSE AS predates_stream,

    -- Whether one of the message and its stream is ephemeral, and the other permanent. A stream has the kind of its
    -- newest event that isn't compacted (facts §17.1).
    CASE WHEN known.is_event AND NOT is_projection_item(m) AND NOT EXISTS (SELECT FROM mixed_stream_allowances AS a) THEN (
        SELECT CASE
            WHEN NOT is_received(m) AND known.flags IS NOT NULL
                THEN NOT is_compacted(known.flags) AND is_ephemeral(known.flags) <> is_ephemeral(newest.flags)
            -- An inbox dead letter doesn't keep its flags, so only its reason tells.
            ELSE has_reason(m, 'mixed-stream-refused') AND event.event_id IS NULL
        END
        FROM (SELECT (n.flags_by_stream ->> m.stream_id::text)::int FROM newest_event AS n) AS newest (flags)
        WHERE newest.flags IS NOT NULL
    ) END IS TRUE AS differs_in_kind,

    -- Whether the message has run: true if the service recorded that, false if it would have, and null otherwise.
    CASE
        WHEN is_received(m) THEN coalesce(
            (SELECT true FROM handled_events AS h WHERE h.event_id = m.source_id),
            -- The records cover the events with UUIDv7 ids from a certain time on.
            (SELECT false FROM handled_coverage AS c
             WHERE known.is_event AND is_uuid_v7(m.source_id) AND time_of_uuid(m.source_id) >= c.covers_from
             LIMIT 1)
        )
        WHEN is_projection_item(m) THEN coalesce(
            (SELECT true FROM applied_events AS a WHERE a.event_id = event.event_id AND a.perspective_name = projection_of(m)),
            -- The records stay for an hour. A service that keeps them never deletes the last one, so an empty table
            -- proves nothing.
            (SELECT false FROM applied_events AS a WHERE m.last_recovery_at > now() - interval '55 minutes' LIMIT 1)
        )
    END AS completed,

    successor.event_id AS successor, successor.is_waiting AS successor_waits
FROM message AS m
CROSS JOIN LATERAL (SELECT letter_sending_columns(m)) AS sent
LEFT JOIN LATERAL (
    SELECT e.event_id, e.version, e.flags, e.supersede_key, e.supersede_group
    FROM event_rows AS e
    WHERE e.event_id = event_of(m)
    OFFSET 0
) AS event ON true
CROSS JOIN LATERAL (
    -- What the stored event or the dead letter says. In metadata, 'sk' and 'sg' are the supersede key and group.
    SELECT (event.event_id IS NOT NULL OR was_refused_by_stream(m) OR m.envelope -> 'is_event' = 'true') IS TRUE AS is_event,
           coalesce(event.supersede_key, m.metadata ->> 'sk', m.envelope #>> '{metadata,sk}') AS supersede_key,
           coalesce(try_int(m.envelope ->> 'flags'), event.flags) AS flags
    OFFSET 0
) AS known
LEFT JOIN LATERAL (
    SELECT l.sealed_at, l.state, has_lost_events(l) AS has_lost_events, r.state AS restore_state, r.error AS restore_error
    FROM stream_lifecycle AS l
    LEFT JOIN restore_requests AS r ON r.stream_id = l.stream_id
    WHERE l.stream_id = m.stream_id
    OFFSET 0
) AS stream ON true
LEFT JOIN LATERAL (
    -- A newer event of the stream with the same supersede key and group makes this one obsolete. The group defaults to
    -- the type. One that has run is preferred.
    SELECT newer.event_id, newer.is_waiting
    FROM (
        SELECT e.event_id, e.event_type::text, e.supersede_group,
               CASE WHEN is_received(m)
                    THEN (SELECT w.processed_at IS NULL FROM inbox_states AS w WHERE w.message_id = e.event_id)
                    ELSE (SELECT w.processed_at IS NULL FROM outbox_rows AS w WHERE w.message_id = e.event_id)
               END IS TRUE AS is_waiting
        FROM event_rows AS e
        CROSS JOIN LATERAL (SELECT event_sending_columns(e)) AS other
        WHERE e.stream_id = m.stream_id AND e.supersede_key = known.supersede_key AND e.event_id <> m.source_id
          -- If in doubt, the other counts as newer.
          AND coalesce(e.version > event.version, CASE WHEN is_received(m) THEN was_sent_after(other, sent) END, true)
        UNION ALL
        -- Later events that wait in the inbox.
        SELECT w.message_id, w.message_type, w.metadata ->> 'sg', true
        FROM inbox_states AS s
        JOIN inbox_rows AS w ON w.message_id = s.message_id
        CROSS JOIN LATERAL (SELECT inbox_sending_columns(w)) AS other
        WHERE is_received(m) AND s.stream_id = m.stream_id AND s.processed_at IS NULL AND s.message_id <> m.source_id
          AND w.metadata ->> 'sk' = known.supersede_key AND was_sent_after(other, sent) IS NOT FALSE
    ) AS newer
    WHERE known.supersede_key IS NOT NULL AND NOT is_projection_item(m)
      AND coalesce(newer.supersede_group, unversioned_type(newer.event_type))
          = coalesce(event.supersede_group, m.metadata ->> 'sg', m.envelope #>> '{metadata,sg}',
                     unversioned_type(m.message_type))
    ORDER BY newer.is_waiting
    LIMIT 1
) AS successor ON true
