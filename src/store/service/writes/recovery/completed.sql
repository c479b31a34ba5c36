-- Completes the envelopes of outbox dead letters, so that the service's recovery restores whole messages. Those from
-- before Whizbang 0.2624 have only the body (facts §1.9). A replayed message waits only for a time that the
-- application had set, and not for a back-off, a park or coalescing.
, given AS MATERIALIZED (
    SELECT r.dead_letter_id AS id, jsonb_build_object('envelope', whole.envelope) AS image
    FROM replayed AS r
    CROSS JOIN LATERAL (
        SELECT r.envelope || jsonb_build_object(
            'event_data', coalesce(r.envelope -> 'event_data', (SELECT e.event_data FROM events AS e WHERE e.event_id = r.source_id)),
            'metadata', r.metadata,
            'envelope_type', r.known -> 'envelope_type', 'is_event', r.known -> 'is_event', 'flags', r.known -> 'flags',
            'scope', r.known -> 'scope', 'priority', r.known -> 'priority',
            'scheduled_for', r.known -> 'scheduled_for', 'coalesce_group', NULL
        ) AS envelope
    ) AS whole
    WHERE r.source_table = 'wh_outbox' AND r.envelope IS DISTINCT FROM whole.envelope
)
