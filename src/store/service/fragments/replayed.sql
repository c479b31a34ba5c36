-- Defines `replayed`: the dead letters to replay, with the values for their work rows. It precedes the statements that
-- requeue or check them.
--
-- `known` has those values by column name, so that one statement serves every era. It merges five sources, of which the
-- later ones are more reliable and override the earlier: the message itself (facts §3.6), the stored event, the columns
-- that the dead letter saved, what Rust inferred from live rows, and the work row as a promotion recorded it.
WITH replayed AS MATERIALIZED (
    SELECT d.dead_letter_id, d.source_table, d.source_id, d.destination, d.sent_type AS message_type,
           d.perspective_name, d.envelope, item.placed_at, d.sent_stream_id AS stream_id,
           CASE
               WHEN NOT lacks_metadata(d) THEN coalesce(d.envelope -> 'metadata', d.metadata, '{}')
               WHEN recovery_follows_message() AND d.envelope #> '{event_data,h}' IS NOT NULL THEN
                   jsonb_build_object('MessageId', d.source_id, 'Hops', d.envelope #> '{event_data,h}')
                   || jsonb_strip_nulls(jsonb_build_object('dc', d.envelope #> '{event_data,dc}'))
               ELSE '{}'
           END AS metadata,
           compute_partition(d.sent_stream_id) AS partition_number,
           from_message.columns || coalesce(from_event.columns, '{}') || from_letter.columns || item.inferred
               || from_image.columns || jsonb_build_object('scheduled_for', item.scheduled_for) AS known,
           coalesce((image.before ->> 'status')::int, (item.inferred ->> 'status')::int, 0) & ~failed_bit() AS status,
           CASE
               WHEN $restore_priority THEN coalesce(
                   from_image.columns ->> 'priority', item.inferred ->> 'priority', from_letter.columns ->> 'priority',
                   from_message.columns ->> 'priority'
               )::int
               ELSE background_priority()
           END AS priority
    FROM unnest($dead_letters::uuid[], $placement_times::timestamptz[], $image_operations::uuid[],
                $image_ordinals::int[], $inferred_columns::jsonb[], $schedules::timestamptz[])
        AS item (dead_letter_id, placed_at, operation_id, ordinal, inferred, scheduled_for)
    JOIN LATERAL sent_letter_by_id(item.dead_letter_id) AS d ON d.recovered_at IS NULL
    LEFT JOIN LATERAL item_at(item.operation_id, item.ordinal) AS image ON true
    CROSS JOIN LATERAL (
        -- Scope and priority are read from the body only if the dead letter did not save them.
        SELECT jsonb_build_object(
            'envelope_type', default_envelope_type(d.sent_type),
            'is_event', false, 'flags', 0,
            'scope', CASE WHEN NOT has_saved_row(d) THEN scope_in_hops(d.envelope #> '{event_data,h}') END,
            'priority', CASE WHEN NOT has_saved_row(d) OR d.envelope ->> 'priority' IS NULL
                THEN coalesce(nullif(try_int(coalesce(d.envelope #>> '{event_data,Priority}', d.envelope #>> '{event_data,pri}')), 0),
                              default_priority()) END
        ) || CASE WHEN is_received(d) THEN jsonb_build_object(
            'handler_name', handler_name_of(d.sent_type),
            'source_service_id', try_uuid(d.envelope #>> '{event_data,sid}'),
            'source_commit_sequence', coalesce(origin_sequence_of(d.envelope -> 'event_data'), 0),
            'source_stream_version', origin_version_of(d.envelope -> 'event_data')
        ) ELSE '{}' END AS columns
    ) AS from_message
    LEFT JOIN LATERAL (
        SELECT jsonb_build_object('is_event', true, 'flags', coalesce(e.flags, 0))
               || CASE WHEN e.scope IS NULL THEN '{}' ELSE jsonb_build_object('scope', e.scope) END AS columns
        FROM event_rows AS e
        WHERE e.event_id = d.source_id
        OFFSET 0
    ) AS from_event ON true
    CROSS JOIN LATERAL (
        -- A saved scope counts even if it is null.
        SELECT CASE WHEN has_saved_row(d) THEN jsonb_strip_nulls(jsonb_build_object(
            'envelope_type', d.envelope -> 'envelope_type', 'is_event', d.envelope -> 'is_event',
            'flags', d.envelope -> 'flags', 'priority', d.envelope -> 'priority'
        )) || jsonb_build_object('scope', d.envelope -> 'scope') ELSE '{}' END AS columns
    ) AS from_letter
    CROSS JOIN LATERAL (
        -- A new row leaves these columns unset. The partition belongs to the stream, so it goes if that has changed.
        SELECT coalesce(image.before - ARRAY[
            'error', 'failure_reason', 'processed_at', 'claimed_at', 'instance_id', 'lease_expiry', 'scheduled_for',
            'coalesce_group',
            CASE WHEN image.before ->> 'stream_id' IS DISTINCT FROM d.sent_stream_id::text THEN 'partition_number' END
        ], '{}') AS columns
    ) AS from_image
)
