-- Reads what the service knows about each message and its stream (facts §1.17, §1.18, §1.20). Scalar subqueries and
-- OFFSET keep the planner from scanning whole tables for a few thousand messages.
SELECT
    m.dead_letter_id AS id, m.source_table, m.stream_id, m.failure_reason, known.is_event, event.event_id IS NOT NULL AS is_stored,
    CASE WHEN kind.is_item AND event.event_id IS NOT NULL THEN (
        SELECT e.event_data IS NULL FROM events AS e WHERE e.event_id = event.event_id
    ) ELSE false END AS body_gone,
    (SELECT p.purged_at FROM purge_markers AS p WHERE p.stream_id = m.stream_id AND p.perspective_name = '*') AS purged_at,
    stream.sealed_at, coalesce(stream.state = 'Archived', false) AS archived, stream.restore_state, stream.restore_error,
    -- A stream loses its oldest events first.
    CASE WHEN stream.has_lost_events THEN (
        SELECT e.event_id > m.source_id FROM event_rows AS e WHERE e.stream_id = m.stream_id ORDER BY e.version LIMIT 1
    ) IS NOT FALSE ELSE false END AS predates_stream,
    coalesce(stream.has_lost_events, false) AS has_lost_events,
    coalesce(m.source_table = 'wh_inbox' AND m.attempts_when_dlq > 0, false) AS was_claimed,
    CASE
        WHEN kind.is_received THEN coalesce(
            (SELECT true FROM handled_events AS h WHERE h.event_id = m.source_id),
            -- The table covers UUIDv7 ids of events from a certain time on. The time is the id's first 48 bits.
            (
                SELECT false FROM handled_coverage AS c
                WHERE known.is_event AND is_uuid_v7(m.source_id)
                  AND time_of_uuid(m.source_id) >= c.covers_from
                LIMIT 1
            )
        )
        WHEN kind.is_item THEN coalesce(
            (
                SELECT true FROM applied_events AS a
                WHERE a.event_id = event.event_id AND a.perspective_name = projection_of(m)
            ),
            -- Rows stay for an hour. An empty table proves nothing, because a service that fills it leaves its last row.
            (SELECT false FROM applied_events AS a WHERE m.last_recovery_at > now() - interval '55 minutes' LIMIT 1)
        )
    END AS completed,
    -- The type may already have been replaced by that of the original message (facts §15.4).
    CASE WHEN kind.is_received AND (is_claim_type(m.message_type) OR m.envelope #> '{event_data,p}' ?& '{Claim,OriginalTypeName}') THEN
        concat_ws(', ', m.envelope #>> '{event_data,p,Claim,ProviderName}', m.envelope #>> '{event_data,p,Claim,StorageKey}')
    END AS offloaded_to,
    coalesce(m.source_table = 'broker' AND m.envelope #> '{event_data,BodyUnavailable}' = 'true', false) AS body_unavailable,
    -- A stream has the kind of its newest event that isn't compacted (facts §17.1). An inbox dead letter doesn't keep its
    -- flags, so only its reason tells that it is of the other kind.
    coalesce(CASE WHEN known.is_event AND NOT kind.is_item AND NOT EXISTS (SELECT FROM mixed_stream_allowances AS a) THEN (
        SELECT CASE
            WHEN NOT kind.is_received AND known.flags IS NOT NULL THEN known.flags & 16 = 0 AND known.flags & 8 <> newest.flags & 8
            ELSE has_reason(m, 'mixed-stream-refused') AND event.event_id IS NULL
        END
        FROM event_rows AS newest
        WHERE newest.stream_id = m.stream_id AND newest.flags & 16 = 0
        ORDER BY newest.version DESC
        LIMIT 1
    ) END, false) AS differs_in_kind,
    successor.event_id AS successor, successor.waits AS successor_waits
FROM message AS m
CROSS JOIN LATERAL (
    SELECT is_projection_item(m) AS is_item, is_received(m) AS is_received
) AS kind
LEFT JOIN LATERAL (
    SELECT e.event_id, e.version, e.flags, e.supersede_key, e.supersede_group
    FROM event_rows AS e
    WHERE e.event_id = event_of(m)
    OFFSET 0
) AS event ON true
CROSS JOIN LATERAL (
    SELECT event.event_id IS NOT NULL
        OR coalesce(was_refused_by_stream(m) OR m.envelope -> 'is_event' = 'true', false) AS is_event,
           coalesce(event.supersede_key, m.metadata ->> 'sk', m.envelope #>> '{metadata,sk}') AS key,
           coalesce(substring(m.envelope ->> 'flags' FROM '^\d{1,9}$')::int, event.flags) AS flags
    OFFSET 0
) AS known
LEFT JOIN LATERAL (
    SELECT l.sealed_at, l.state, r.state AS restore_state, r.error AS restore_error,
           -- Early versions of the table may lack these columns.
           coalesce(to_jsonb(l) ->> 'truncated_through_version', to_jsonb(l) ->> 'archive_locator') IS NOT NULL AS has_lost_events
    FROM stream_lifecycle AS l
    LEFT JOIN restore_requests AS r ON r.stream_id = l.stream_id
    WHERE l.stream_id = m.stream_id
    OFFSET 0
) AS stream ON true
LEFT JOIN LATERAL (
    SELECT newer.event_id, newer.waits
    FROM (
        SELECT e.event_id, e.event_type::text, e.supersede_group, coalesce(
            (SELECT true FROM outbox_rows AS w WHERE w.message_id = e.event_id AND w.processed_at IS NULL AND NOT kind.is_received),
            (SELECT true FROM inbox_states AS w WHERE w.message_id = e.event_id AND w.processed_at IS NULL AND kind.is_received),
            false
        ) AS waits
        FROM event_rows AS e
        WHERE e.stream_id = m.stream_id AND e.supersede_key = known.key AND e.event_id <> m.source_id
          -- An event that is not stored yet would be appended last, so any other counts unless its origin says that it is older.
          AND coalesce(
              e.version > event.version,
              CASE WHEN kind.is_received AND jsonb_typeof(m.envelope #> '{event_data,sseq}') = 'number'
                  THEN e.origin_commit_sequence >= nullif((m.envelope #>> '{event_data,sseq}')::numeric, 0) END,
              true
          )
        UNION ALL
        SELECT w.message_id, w.message_type, w.metadata ->> 'sg', true
        FROM inbox_states AS s
        JOIN inbox_rows AS w ON w.message_id = s.message_id
        WHERE kind.is_received AND s.stream_id = m.stream_id AND s.processed_at IS NULL AND s.message_id > m.source_id
          AND w.metadata ->> 'sk' = known.key
    ) AS newer
    WHERE known.key IS NOT NULL AND NOT kind.is_item
      AND coalesce(newer.supersede_group, unversioned_type(newer.event_type))
          = coalesce(event.supersede_group, m.metadata ->> 'sg', m.envelope #>> '{metadata,sg}', unversioned_type(m.message_type))
    ORDER BY newer.waits
    LIMIT 1
) AS successor ON true
