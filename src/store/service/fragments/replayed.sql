-- The dead letters to replay, with the values for their work rows. It precedes the statements that requeue or check
-- them, and is evaluated only once per row.
--
-- Rows are built by column name, so one statement serves every era. Later sources override earlier ones: the body and
-- message type (facts §3.6), the event store, the values saved in the dead letter, what was inferred from live rows,
-- and the before-image. Together they make "known", which the values that a replay sets override in turn. Columns that
-- a waiting row leaves unset are dropped from the image.
WITH replayed AS MATERIALIZED (
    SELECT d.dead_letter_id, d.source_table, d.source_id, d.destination, d.sent_type AS message_type, d.perspective_name, d.envelope,
           item.placed_at, d.sent_stream_id AS stream_id, compute_partition(d.sent_stream_id) AS partition_number,
           stated.columns || coalesce(event.columns, '{}') || saved.columns || item.inferred || known.columns AS known,
           coalesce((image.before ->> 'status')::int, (item.inferred ->> 'status')::int, 0) & ~failed_bit() AS status,
           CASE WHEN $restore_priority THEN coalesce(known.columns ->> 'priority', item.inferred ->> 'priority',
               saved.columns ->> 'priority', stated.columns ->> 'priority')::int
                ELSE 250 END AS priority
    FROM unnest($dead_letters::uuid[], $placement_times::timestamptz[], $image_operations::uuid[],
                $image_ordinals::int[], $inferred_columns::jsonb[])
        AS item (dead_letter_id, placed_at, operation_id, ordinal, inferred)
    CROSS JOIN LATERAL (
        SELECT * FROM dead_letters_as_sent AS d WHERE d.dead_letter_id = item.dead_letter_id AND d.recovered_at IS NULL OFFSET 0
    ) AS d
    CROSS JOIN LATERAL (
        -- Since October 2026 a dead letter keeps more columns. They are worthless if the row came from an earlier recovery
        -- by the service, which made them up (facts §1.9).
        SELECT d.envelope ? 'is_event' AND d.envelope ->> 'envelope_type' IS DISTINCT FROM 'recovered'
    ) AS letter (has_columns)
    CROSS JOIN LATERAL (
        -- Scope and priority are read from the body only if the dead letter did not save them.
        SELECT jsonb_build_object(
            'envelope_type', format('Whizbang.Core.Observability.MessageEnvelope`1[[%s]], Whizbang.Core', d.sent_type),
            'is_event', false, 'flags', 0,
            'scope', CASE WHEN NOT letter.has_columns THEN scope_in_hops(d.envelope #> '{event_data,h}') END,
            'priority', CASE WHEN NOT letter.has_columns OR d.envelope ->> 'priority' IS NULL
                THEN coalesce(substring(d.envelope #>> '{event_data,pri}' FROM '^\d{1,9}$'), '150')::int END
        ) || CASE WHEN is_received(d) THEN jsonb_build_object(
            'handler_name', left(substring(regexp_replace(d.sent_type, '[`,[].*$', '') FROM '[^.+]+$'), 493) || 'Handler',
            'source_service_id', try_uuid(d.envelope #>> '{event_data,sid}'),
            'source_commit_sequence', coalesce(substring(d.envelope #>> '{event_data,sseq}' FROM '^\d{1,18}$'), '0')::bigint
        ) ELSE '{}' END AS columns
    ) AS stated
    CROSS JOIN LATERAL (
        SELECT CASE WHEN letter.has_columns THEN jsonb_strip_nulls(jsonb_build_object(
            'envelope_type', d.envelope -> 'envelope_type', 'is_event', d.envelope -> 'is_event', 'flags', d.envelope -> 'flags',
            'priority', d.envelope -> 'priority'
        )) || jsonb_build_object('scope', d.envelope -> 'scope') ELSE '{}' END AS columns
    ) AS saved
    LEFT JOIN LATERAL (
        SELECT i.before
        FROM whizbang_operator.items AS i
        WHERE i.operation_id = item.operation_id AND i.ordinal = item.ordinal
        OFFSET 0
    ) AS image ON true
    CROSS JOIN LATERAL (
        SELECT coalesce(image.before - ARRAY[
            'error', 'failure_reason', 'processed_at', 'claimed_at', 'instance_id', 'lease_expiry', 'scheduled_for',
            'coalesce_group'
        ], '{}')
            -- The partition belongs to the stream.
            - CASE WHEN image.before ->> 'stream_id' IS DISTINCT FROM d.sent_stream_id::text THEN 'partition_number' ELSE '' END AS columns
    ) AS known
    LEFT JOIN LATERAL (
        SELECT jsonb_build_object('is_event', true, 'flags', coalesce(stored.flags, 0))
               || CASE WHEN stored.scope IS NULL THEN '{}' ELSE jsonb_build_object('scope', stored.scope) END AS columns
        FROM event_rows AS stored
        WHERE stored.event_id = d.source_id
        OFFSET 0
    ) AS event ON true
)
