-- Reads the facts needed to judge a replay, one row per dead letter. `observation_count` is unqualified, so that it
-- falls back to the null in "absent" where an era lacks it. OFFSET keeps the planner from choosing joins that scan whole
-- tables for a few thousand rows.
SELECT
    d.dead_letter_id,
    CASE
        WHEN NOT body.there THEN 'missing'
        WHEN body.kind = 'null' THEN 'null'
        ELSE 'whole'
    END AS body,
    -- Unpack the metadata only if it contains the word. The "C" collation is the fastest to search with.
    CASE
        WHEN schedule_metadata_of(d) IS NOT NULL OR may_be_occurrence(image.before -> 'metadata') THEN (
            SELECT coalesce(jsonb_object_agg(pair.key, pair.value), '{}')
            FROM (VALUES (d.metadata), (d.envelope -> 'metadata'), (image.before -> 'metadata')) AS source (metadata)
            CROSS JOIN LATERAL jsonb_each(
                CASE WHEN jsonb_typeof(source.metadata) = 'object' THEN source.metadata ELSE '{}' END
            ) AS pair
            WHERE lower(pair.key) IN ('scheduleid', 'deliveryguarantee')
        )
        ELSE '{}'
    END AS schedule,
    CASE
        WHEN length(d.sent_type) > 500 AND NOT is_projection_item(d) THEN 'message_type'
        -- The envelope type is the message type plus 64 characters (replayed.sql).
        WHEN length(d.sent_type) > 500 - 64 AND d.source_table = 'wh_outbox' AND image.before IS NULL THEN 'envelope_type'
        WHEN length(d.destination) > 500 AND d.source_table = 'wh_outbox' THEN 'destination'
        WHEN length(d.perspective_name) > 200 AND is_projection_item(d) THEN 'perspective_name'
    END AS too_long,
    is_in_work_table(d) AS present,
    has_refused_row(d) AS refused_row_remains,
    -- The service's recovery used to make up most columns of a row (facts §1.9).
    coalesce(
        image.before ->> 'envelope_type' = 'recovered' OR is_made_up_handler(image.before ->> 'handler_name'), false
    ) AS before_is_made_up,
    (
        SELECT w.event_work_id FROM perspective_rows AS w
        WHERE is_projection_item(d)
          AND w.stream_id = d.stream_id
          AND w.perspective_name = projection_of(d)
          AND w.event_id = asked.event_id
          AND w.event_work_id <> d.source_id
    ) AS unique_holder,
    coalesce(image.before ->> 'created_at', image.before ->> 'received_at')::timestamptz AS before_created_at,
    (image.before ->> 'emission_position')::bigint AS before_position,
    image.before ->> 'recovered_from_dead_letter_id' IS NOT NULL AS before_was_requeued,
    coalesce(image.before ->> 'scheduled_for', d.envelope ->> 'scheduled_for')::timestamptz AS before_scheduled_for,
    coalesce(image.before ->> 'coalesce_group', d.envelope ->> 'coalesce_group') IS NOT NULL AS before_coalescing,
    event.version AS event_version,
    event.stamped AS event_stamped,
    event.scope_is_json_null AS event_scope_is_json_null,
    event.flagged AS event_flagged,
    event.created_at AS event_created_at,
    seen.observation_count,
    -- Since October 2026 a dead letter keeps more than the body (facts §1.9).
    CASE
        WHEN jsonb_typeof(d.envelope -> 'is_event') = 'boolean' AND d.envelope ->> 'envelope_type' IS DISTINCT FROM 'recovered'
        THEN (d.envelope ->> 'is_event')::boolean
    END AS saved_is_event,
    coalesce(jsonb_typeof(d.envelope #> '{event_data,h}') = 'array', false) AS has_hops,
    was_tried(d) AS tried,
    CASE WHEN is_held_indefinitely(d) THEN coalesce(d.operator_notes, '') END AS held_notes,
    CASE
        WHEN cursor.stream_id IS NULL THEN 'missing'
        WHEN cursor.last_event_id = asked.event_id THEN 'on'
        WHEN coalesce(
            (SELECT e.version > event.version FROM event_rows AS e
             WHERE $orders_by_version AND e.event_id = cursor.last_event_id),
            cursor.last_event_id > asked.event_id
        ) THEN 'past'
        ELSE 'before'
    END AS cursor,
    (
        SELECT true FROM jsonb_array_elements_text(image.followers) AS follower (id)
        WHERE CASE d.source_table
            -- An outbox message has run if it neither waits nor is dead.
            WHEN 'wh_outbox' THEN coalesce(
                (
                    SELECT true FROM outbox_rows AS w
                    WHERE w.message_id = follower.id::uuid AND w.processed_at IS NULL AND w.published_at IS NULL
                ),
                (
                    SELECT true FROM wh_dead_letters AS dead
                    WHERE dead.stream_id = d.stream_id AND dead.source_table = 'wh_outbox' AND dead.source_id = follower.id::uuid
                      AND stands_for_message(dead) AND NOT is_detached(dead)
                    LIMIT 1
                )
            ) IS NULL
            -- An inbox event has taken its place in the stream once it is stored.
            ELSE (SELECT true FROM event_rows AS e WHERE e.event_id = follower.id::uuid)
        END
        LIMIT 1
    ) IS NOT NULL AS follower_ran
FROM unnest($dead_letters::uuid[], $image_operations::uuid[], $image_ordinals::int[], $item_events::uuid[])
    AS asked (dead_letter_id, operation_id, ordinal, event_id)
CROSS JOIN LATERAL sent_letter_by_id(asked.dead_letter_id) AS d
CROSS JOIN LATERAL (
    SELECT coalesce(jsonb_typeof(d.envelope) = 'object' AND d.envelope ? 'event_data', false) AS there,
           jsonb_typeof(d.envelope -> 'event_data') AS kind
) AS body
LEFT JOIN LATERAL (
    SELECT i.before, i.after -> 'followers' AS followers
    FROM recorded_items AS i
    WHERE i.operation_id = asked.operation_id AND i.ordinal = asked.ordinal
    OFFSET 0
) AS image ON true
LEFT JOIN LATERAL (
    SELECT e.version, e.commit_sequence IS NOT NULL AS stamped, coalesce(e.scope = 'null', false) AS scope_is_json_null, e.created_at,
           e.flags IS NOT NULL AS flagged
    FROM event_rows AS e
    WHERE e.event_id = coalesce(asked.event_id, d.source_id)
    OFFSET 0
) AS event ON true
LEFT JOIN LATERAL (
    SELECT seen.observation_count
    FROM (SELECT NULL::int AS observation_count) AS absent
    CROSS JOIN LATERAL (
        SELECT observation_count FROM wh_message_deduplication AS m WHERE m.message_id = d.source_id
    ) AS seen
    OFFSET 0
) AS seen ON is_received(d)
LEFT JOIN wh_perspective_cursors AS cursor
    ON is_projection_item(d)
   AND cursor.stream_id = d.stream_id
   AND cursor.perspective_name = projection_of(d)
