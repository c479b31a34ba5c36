-- Macros for paging, and for the conditions of the filters in fragments/. Patterns are for LIKE.

-- Whether `--type` selects a dead letter. Only an exact name selects a projection, so that a wildcard for
-- message types doesn't also take every event of a projection with a similar name.
has_type($letter, $patterns) :=
    $letter.message_type COLLATE "default" LIKE ANY ($patterns)
    OR replace($letter.perspective_name, '_', '\_') = ANY ($patterns)
    OR replace(substring($letter.perspective_name COLLATE "default" FROM '[^.+]*$'), '_', '\_') = ANY ($patterns)
    OR (SELECT type_is_like(sent.type, $patterns) FROM (SELECT sent_type_of($letter) OFFSET 0) AS sent (type));

-- Whether `--type` selects a projection item.
projection_is_like($name, $patterns) :=
    $name COLLATE "default" LIKE ANY ($patterns)
    OR type_without_assembly($name) LIKE ANY ($patterns)
    OR innermost_type($name) LIKE ANY ($patterns);

-- Whether `--except-type` leaves out a work row of this type.
is_excluded_type($name, $patterns, $exclude_unknown) :=
    (type_is_like($name, $patterns) OR $exclude_unknown AND is_unknown_type($name)) IS TRUE;

-- Like is_excluded_type, for a dead letter.
has_excluded_type($letter, $patterns, $exclude_unknown) :=
    SELECT (type_is_like($letter.message_type, $patterns) OR type_is_like($letter.perspective_name, $patterns)
            OR is_excluded_type(sent.type, $patterns, $exclude_unknown AND $letter.perspective_name IS NULL)) IS TRUE
    FROM (SELECT sent_type_of($letter) OFFSET 0) AS sent (type);

is_excluded_tenant($tenant, $tenants, $exclude_unknown) := coalesce($tenant = ANY ($tenants), $exclude_unknown);

-- Like `sent_stream_of(letter) = ANY (streams)`, in a form that can use the index on stream_id.
is_in_streams($letter, $streams) :=
    $letter.stream_id = ANY ($streams)
    OR $letter.stream_id IS NULL AND is_received($letter) AND sent_stream_of($letter) = ANY ($streams);

-- Whether `--status` selects a dead letter, by one of $statuses or one of the $names of `StatusFilter`. The planner would
-- expect a bare `= ANY` to hold for almost no row, and then sort the whole table instead of walking an index.
has_named_status($letter, $statuses, $names) :=
    $statuses IS NOT NULL AND coalesce(status_of($letter) = ANY ($statuses), false)
    OR 'detached' = ANY ($names) AND could_run_again($letter)
    OR 'sent-damaged' = ANY ($names)
       AND EXISTS (SELECT FROM damaged_deliveries AS sent WHERE sent.dead_letter_id = $letter.dead_letter_id OFFSET 0)
    OR 'unexplained-give-up' = ANY ($names) AND is_unexplained_give_up($letter);

-- Whether a `RecordedStatus` of a stored request selects it.
has_recorded_status($letter, $numbers, $names) :=
    $numbers IS NOT NULL AND $letter.recovery_status = ANY ($numbers)
    OR 'held-by-operator' = ANY ($names) AND next_recovery_of($letter) = 'held'
    OR 'held-indefinitely' = ANY ($names) AND next_recovery_of($letter) = 'held' AND NOT is_replaced($letter)
    OR 'held-until-deploy' = ANY ($names) AND is_held_until_deploy($letter)
    OR 'replaced' = ANY ($names) AND is_replaced($letter);

-- Whether a condition holds for each path of `--where`. They come as JSON, and the condition sees one as `wanted`, which has a
-- path and its alternative values.
holds_for_each($wanted_values, $condition) :=
    NOT EXISTS (
        SELECT FROM jsonb_to_recordset($wanted_values) AS wanted (path text[], alternatives text[])
        WHERE ($condition) IS NOT TRUE
    );

-- Whether a document has a wanted value at a path that begins with the document's name.
has_value_under($name, $document) := wanted.path[1] = $name AND $document #>> wanted.path[2:] = ANY (wanted.alternatives);

-- Like has_value_under, but the path may leave out the name.
has_value($name, $document) := $document #>> wanted.path = ANY (wanted.alternatives) OR has_value_under($name, $document);

message_has_value($row) :=
    has_value('metadata', $row.metadata) OR has_value('scope', $row.scope) OR has_value('body', $row.event_data)
    OR has_value_under('payload', payload_of($row.event_data));

outbox_message_has_value($row) :=
    message_has_value($row) OR wanted.path = '{envelope_type}' AND $row.envelope_type = ANY (wanted.alternatives);

-- A stored event has no envelope.
event_has_value($event) :=
    has_value('metadata', $event.metadata) OR has_value('scope', $event.scope) OR has_value('body', $event.event_data)
    OR has_value_under('payload', $event.event_data);

dead_letter_has_value($letter) :=
    has_value('metadata', $letter.metadata) OR has_value('metadata', $letter.envelope -> 'metadata')
    OR has_value('body', $letter.envelope -> 'event_data')
    OR has_value_under('payload', dead_letter_payload($letter))
    OR has_value('scope', dead_letter_scope($letter));

-- Whether a row belongs on the next page. The key and the cursor are rows, and an inclusive cursor is shown again.
comes_after($key, $cursor, $inclusive) := $key > $cursor OR $inclusive AND $key = $cursor;

-- Like comes_after, for a list that can have either direction.
continues_page($key, $cursor, $is_descending) := CASE WHEN $is_descending THEN $key < $cursor ELSE $key > $cursor END;

-- How many ids the server is sure to keep in the hash table of an `IN (SELECT ..)`.
max_hashed_ids() := pg_size_bytes(current_setting('work_mem')) / 100;
