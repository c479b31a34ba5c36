-- Reads the facts that a replay is judged by, one row for each dead letter.
--
-- If whizbang promoted the message, `image` has its work row from the audit log as `before`, and the ids of the
-- messages that waited behind it. Each OFFSET 0 keeps the planner from scanning a whole table for a few thousand rows.
SELECT
    d.dead_letter_id,

    -- The dead letter itself.
    CASE
        WHEN (jsonb_typeof(d.envelope) = 'object' AND d.envelope ? 'event_data') IS NOT TRUE THEN 'missing'
        WHEN jsonb_typeof(d.envelope -> 'event_data') = 'null' THEN 'null'
        ELSE 'whole'
    END AS body,
    coalesce(jsonb_typeof(d.envelope #> '{event_data,h}') = 'array', false) AS has_hops,
    lacks_metadata(d) AS lacks_metadata,
    CASE WHEN lacks_metadata(d) THEN d.envelope #> '{event_data,p}' @? 'strict $.**?(exists(@.dek) && exists(@.ct))' END IS TRUE
        AS lacks_data_subjects,
    CASE WHEN has_saved_row(d) THEN (d.envelope ->> 'is_event')::boolean END AS saved_is_event,
    was_tried(d) AS was_tried,
    was_closed_without_running(d) AS was_discarded,
    (SELECT jsonb_agg(to_jsonb(found))
     FROM letter_postponement_of(d) AS top
     CROSS JOIN LATERAL letter_postponements_of(d, top) AS found
     WHERE top.kind NOT IN ('imported', 'reserved')) AS postponements,
    edited_copy_of(d) AS edited_copy,

    -- The keys that describe a schedule, from all copies of the metadata.
    CASE WHEN schedule_metadata_of(d) IS NOT NULL OR may_be_occurrence(image.before -> 'metadata') THEN (
        SELECT coalesce(jsonb_object_agg(pair.key, pair.value), '{}')
        FROM (VALUES (d.metadata), (d.envelope -> 'metadata'), (image.before -> 'metadata')) AS copy (metadata)
        CROSS JOIN LATERAL jsonb_each(CASE WHEN jsonb_typeof(copy.metadata) = 'object' THEN copy.metadata END) AS pair
        WHERE lower(pair.key) IN ('scheduleid', 'deliveryguarantee')
    ) ELSE '{}' END AS schedule,

    -- The column of the work table that is too short for its value.
    CASE
        WHEN length(d.sent_type) > 500 AND NOT is_projection_item(d) THEN 'message_type'
        -- Without an image, replayed.sql builds the envelope type. The service's recovery builds one for a null too.
        WHEN length(default_envelope_type(d.sent_type)) > 500 AND d.source_table = 'wh_outbox'
             AND (image.before IS NULL OR recovery_follows_message() AND image.before ->> 'envelope_type' IS NULL)
            THEN 'envelope_type'
        WHEN length(d.destination) > 500 AND d.source_table = 'wh_outbox' THEN 'destination'
        WHEN length(d.perspective_name) > 200 AND is_projection_item(d) THEN 'perspective_name'
    END AS too_long,

    -- The rows that are in its way. A projection has at most one item for each event.
    is_in_work_table(d) AS is_in_work_table,
    has_refused_row(d) AS refused_row_remains,
    (
        SELECT w.event_work_id FROM perspective_rows AS w
        WHERE is_projection_item(d) AND w.stream_id = d.stream_id AND w.perspective_name = projection_of(d)
          AND w.event_id = asked.event_id AND w.event_work_id <> d.source_id
    ) AS conflicting_item,

    -- The work row as it was. An older service's recovery made up most of its columns (facts §1.9).
    (is_made_up_envelope(image.before ->> 'envelope_type') OR is_made_up_handler(image.before ->> 'handler_name')) IS TRUE
        AS before_is_made_up,
    coalesce(image.before ->> 'created_at', image.before ->> 'received_at')::timestamptz AS before_created_at,
    (image.before ->> 'emission_position')::bigint AS before_position,
    image.before ->> 'recovered_from_dead_letter_id' IS NOT NULL AS before_was_requeued,

    -- The time that the application had set (facts §18.8). A park or a retry time may have covered it.
    CASE WHEN d.source_table = 'wh_outbox' AND was.scheduled_for IS NOT NULL AND NOT was.is_failed AND NOT was.is_grouped THEN (
        SELECT own.time
        FROM (
            SELECT CASE WHEN bool_or(c.kind IS NOT NULL AND keeps_schedule(was.scheduled_for, c.until))
                        THEN max(c.application_schedule) ELSE nullif(was.scheduled_for, 'infinity') END AS time
            FROM (SELECT * FROM schedule_changes AS c WHERE c.message_id = d.source_id AND c.service = $service OFFSET 0) AS c
            WHERE c.source_table = 'outbox'
        ) AS own
        WHERE own.time > now()
    ) END AS application_schedule,

    -- The stored event, and how often a received message has arrived.
    event.version AS event_version,
    event.commit_sequence IS NOT NULL AS event_has_commit_sequence,
    coalesce(event.scope = 'null', false) AS event_scope_is_json_null,
    event.flags IS NOT NULL AS event_has_flags,
    event.created_at AS event_created_at,
    CASE WHEN is_received(d) THEN (
        SELECT seen.observation_count FROM deduplication_rows AS seen WHERE seen.message_id = d.source_id
    ) END AS observation_count,

    -- Where the projection's cursor is, relative to the event.
    CASE
        WHEN cursor.stream_id IS NULL THEN 'missing'
        WHEN cursor.last_event_id = asked.event_id THEN 'on'
        WHEN is_cursor_past(cursor, asked.event_id) THEN 'past'
        ELSE 'before'
    END AS cursor,

    (
        SELECT true FROM jsonb_array_elements_text(image.followers) AS follower (id)
        WHERE CASE d.source_table
            -- An outbox message has run if it neither waits nor is dead.
            WHEN 'wh_outbox' THEN coalesce(
                nullif(follower.id::uuid = ANY ($awaiting_resend), false),
                (SELECT nullif(w.processed_at IS NULL AND w.published_at IS NULL, false) FROM outbox_rows AS w
                 WHERE w.message_id = follower.id::uuid),
                (SELECT true FROM open_letters_of(follower.id::uuid, d.stream_id) AS found LIMIT 1)
            ) IS NULL
            -- A received event has taken its place in the stream once it is stored.
            ELSE (SELECT true FROM event_rows AS e WHERE e.event_id = follower.id::uuid)
        END
        LIMIT 1
    ) IS NOT NULL AS follower_ran,
    (
        SELECT true FROM recorded_items AS i
        WHERE image.before IS NOT NULL AND i.message_id = d.source_id AND i.after ->> 'later_ran' IN ('yes', 'unknown')
        LIMIT 1
    ) IS NOT NULL AS was_replayed_late
FROM unnest($dead_letters::uuid[], $image_operations::uuid[], $image_ordinals::int[], $item_events::uuid[])
    AS asked (dead_letter_id, operation_id, ordinal, event_id)
CROSS JOIN LATERAL sent_letter_by_id(asked.dead_letter_id) AS d
LEFT JOIN LATERAL (
    SELECT i.before, i.after -> 'followers' AS followers
    FROM recorded_items AS i
    WHERE i.operation_id = asked.operation_id AND i.ordinal = asked.ordinal
    OFFSET 0
) AS image ON true
CROSS JOIN LATERAL (
    -- A dead letter doesn't have its row's status, but a message without an attempt can't have been backing off.
    SELECT own_time(coalesce(saved.scheduled_for, (d.envelope ->> 'scheduled_for')::timestamptz)) AS scheduled_for,
           coalesce(has_failed(saved), d.attempts_when_dlq > 0) AS is_failed,
           coalesce(saved.coalesce_group, d.envelope ->> 'coalesce_group') IS NOT NULL AS is_grouped
    FROM jsonb_to_record(coalesce(image.before, '{}'))
        AS saved (status int, error text, failure_reason int, scheduled_for timestamptz, coalesce_group text)
) AS was
LEFT JOIN LATERAL (
    SELECT e.version, e.commit_sequence, e.scope, e.flags, e.created_at
    FROM event_rows AS e
    WHERE e.event_id = coalesce(asked.event_id, d.source_id)
    OFFSET 0
) AS event ON true
LEFT JOIN wh_perspective_cursors AS cursor
    ON is_projection_item(d) AND cursor.stream_id = d.stream_id AND cursor.perspective_name = projection_of(d)
