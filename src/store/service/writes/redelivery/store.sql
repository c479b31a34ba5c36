-- Builds each event's envelope from the event store, and stores it as the service's consumer would. The service knows the
-- event by its id, so it neither appends it again nor gives it to a projection.
SELECT s.message_id AS id
FROM store_inbox_messages((
    SELECT jsonb_agg(jsonb_build_object(
        'MessageId', e.event_id, 'HandlerName', handler_name_of(e.event_type), 'MessageType', e.event_type,
        'EnvelopeType', default_envelope_type(e.event_type), 'StreamId', e.stream_id, 'IsEvent', true, 'Flags', e.flags,
        'Scope', e.scope, 'SourceServiceId', origin.origin_service_id, 'SourceCommitSequence', origin.origin_commit_sequence,
        'SourceStreamVersion', origin.origin_stream_version,
        'Metadata', jsonb_build_object('MessageId', e.event_id, 'Hops', built.hops),
        'Envelope', jsonb_build_object('v', 1, 'id', e.event_id, 'p', built.payload, 'h', built.hops)
                    || jsonb_strip_nulls(jsonb_build_object(
                           'sid', origin.origin_service_id, 'sseq', origin.origin_commit_sequence, 'sver', origin.origin_stream_version,
                           'dfp', (SELECT to_jsonb(r) -> 'derivation_fingerprint' FROM wh_event_store AS r
                                   WHERE r.event_id = e.event_id)))
    ) ORDER BY e.stream_id, e.version)
    FROM events AS e
    JOIN event_rows AS origin ON origin.event_id = e.event_id
    CROSS JOIN LATERAL (
        -- A newer service packs the vectors in a stored body.
        SELECT hops_of_event(e), if_claims_by_position(wh_event_body_wire_form(e.event_type, e.event_data), e.event_data)
    ) AS built (hops, payload)
    WHERE e.event_id = ANY ($ids)
), NULL, NULL, now(), $partition_count) AS s
WHERE s.was_newly_created
