-- Puts dead letters back into the inbox as the service would (facts §3.4, §3.5).
, stored AS MATERIALIZED (
    SELECT s.message_id
    FROM store_inbox_messages((
        SELECT jsonb_agg(jsonb_build_object(
            'MessageId', r.source_id, 'HandlerName', r.known -> 'handler_name', 'MessageType', r.message_type,
            'EnvelopeType', r.known -> 'envelope_type', 'Envelope', r.envelope -> 'event_data',
            'Metadata', r.metadata, 'Scope', r.known -> 'scope', 'StreamId', r.stream_id,
            'IsEvent', r.known -> 'is_event', 'Priority', r.priority, 'Flags', r.known -> 'flags',
            'SourceServiceId', r.known -> 'source_service_id', 'SourceCommitSequence', r.known -> 'source_commit_sequence',
            'SourceStreamVersion', r.known -> 'source_stream_version', 'RecoveredFromDeadLetterId', r.dead_letter_id
        ) ORDER BY r.stream_id, r.placed_at, r.source_id)
        FROM replayed AS r
    ), NULL, NULL, now(), $partition_count) AS s
)
SELECT r.dead_letter_id AS id, stored.message_id IS NOT NULL AS recovered
FROM replayed AS r
LEFT JOIN stored ON stored.message_id = r.source_id
