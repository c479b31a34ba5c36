-- Macros for the order of a stream's messages (facts §19).
--
-- The service derives most ids from those of their causes, so they often sort at random. An id only breaks the last tie.

-- When a message's first hop was made, or null.
hop_time_of($metadata) := try_time($metadata #>> '{Hops,0,ts}');

-- When a message was emitted, or null. The time in a derived id is too early, so it is the last resort.
emission_time_of($hop_time, $id) := coalesce($hop_time, CASE WHEN is_uuid_v7($id) THEN time_of_uuid($id) END);

-- The same for a dead letter. Its envelope is costly to read, but has the hops if the column lacks them. An import from
-- a broker has them only in its body.
letter_emission_time($letter) :=
    emission_time_of(coalesce(
        hop_time_of($letter.metadata),
        hop_time_of($letter.envelope -> 'metadata'),
        CASE WHEN is_received($letter) THEN try_time($letter.envelope #>> '{event_data,h,0,ts}') END
    ), $letter.source_id);

version_of($event_id) := SELECT stored.version FROM event_rows AS stored WHERE stored.event_id = $event_id;

-- What `in_emission_order` needs to know about a dead letter, apart from its stream. A projection item has no time,
-- because the service goes by the version of its event or, in older schemas, by the event's id.
letter_emission_columns($letter) :=
    CASE WHEN is_received($letter) THEN 'wh_inbox' ELSE $letter.source_table END AS queue,
    CASE WHEN NOT is_projection_item($letter) THEN letter_emission_time($letter) END AS emitted_at,
    CASE WHEN orders_by_version() OR NOT is_projection_item($letter)
         THEN coalesce(version_of(event_of($letter)), unstored_version_of($letter)) END AS version,
    event_of($letter) AS ordering_id;

-- A received event that isn't stored yet follows those that are, in the order of its sender's versions.
unstored_version_of($letter) :=
    CASE WHEN is_received($letter)
         THEN (first_unstored_version() + origin_version_of($letter.envelope -> 'event_data') % first_unstored_version())::int END;

first_unstored_version() := 1000000000;

-- Ranks the messages of each stream and queue in the order in which they were emitted. The relation needs the columns
-- stream_id, queue, emitted_at, version and ordering_id. The rank means nothing unless `has_known_place` is true.
--
-- Clocks can contradict versions, so a stored event takes the latest time among itself and the lower versions. Events
-- then always follow their versions, and commands their times, whichever other messages are ranked with them. The order
-- also stays the same when its first messages leave. Messages that still have no time come first.
in_emission_order($messages) :=
    SELECT timed.*, timed.ordering_time IS NOT NULL OR timed.version IS NOT NULL AS has_known_place,
           dense_rank() OVER (
               PARTITION BY timed.stream_id, timed.queue
               ORDER BY timed.ordering_time NULLS FIRST, timed.version NULLS LAST, timed.ordering_id
           ) AS emission_rank
    FROM (
        SELECT given.*,
               CASE WHEN given.version IS NULL THEN given.emitted_at ELSE max(given.emitted_at) OVER (
                   PARTITION BY given.stream_id, given.queue ORDER BY given.version NULLS LAST
               ) END AS ordering_time
        FROM $messages AS given
    ) AS timed;

-- The rows of one store call share their time, and only a position tells them apart. A row without one comes last.
position_of($row) := coalesce($row.emission_position, 9223372036854775807);

-- The sort key of the rows in an outbox stream. Only the place decides which of them block others (facts §4).
outbox_order_columns($row) := outbox_place($row), position_of($row), $row.message_id;

-- The sort key of the rows in an inbox stream, which decides which unstored events wait for others (facts §4).
inbox_order_columns($row) := $row.received_at, place_in_delivery($row.message_id), $row.message_id;

-- The rows of one delivery share their time. A service with arrival positions sorts them by sender, itself first, and
-- then by the sender's sequence. One that claims by position goes on to the sender's version, but does all that only
-- for unstored events. For other rows this is empty, so that the id decides.
place_in_delivery($message_id) :=
    coalesce(CASE WHEN has_arrival_positions() THEN (
        SELECT coalesce(nullif(delivered.source_service_id, (SELECT own.service_id FROM service_config AS own LIMIT 1)),
                        nil_uuid())
               || lpad(to_hex(coalesce(nullif(delivered.source_commit_sequence, 0), 9223372036854775807)), 16, '0')
               || if_claims_by_position(lpad(to_hex(coalesce(delivered.source_stream_version, 9223372036854775807)), 16, '0'), '')
        FROM inbox_rows AS delivered
        WHERE delivered.message_id = $message_id
          AND if_claims_by_position(delivered.is_event AND delivered.chain_emitted_at IS NULL, true)
    ) END, '') COLLATE "C";

-- What `was_sent_after` needs to know about the message of a dead letter.
letter_sending_columns($letter) :=
    $letter.source_id AS id, lower($letter.envelope #>> '{event_data,sid}') AS sender,
    origin_sequence_of($letter.envelope -> 'event_data') AS sequence,
    origin_version_of($letter.envelope -> 'event_data') AS sent_version, letter_emission_time($letter) AS sent_at;

-- The same for an inbox row and for a stored event. Without a hop, they were sent no later than they were stored. A
-- requeued import from a broker has its hops only in its body.
inbox_sending_columns($row) :=
    $row.message_id AS id, $row.source_service_id::text AS sender, nullif($row.source_commit_sequence, 0) AS sequence,
    origin_version_of($row.event_data) AS sent_version,
    coalesce(hop_time_of($row.metadata), try_time($row.event_data #>> '{h,0,ts}'), $row.received_at) AS sent_at;

event_sending_columns($event) :=
    $event.event_id AS id, $event.origin_service_id::text AS sender, nullif($event.origin_commit_sequence, 0) AS sequence,
    $event.origin_stream_version AS sent_version,
    coalesce(
        (SELECT hop_time_of(whole.metadata) FROM events AS whole WHERE whole.event_id = $event.event_id),
        $event.created_at
    ) AS sent_at;

-- Whether one message was sent after another, or null if that is unknown. The version and the sequence of a common
-- sender outrank the clocks, as in `Origin::follows`.
was_sent_after($message, $other) :=
    coalesce(
        CASE WHEN $message.sender = $other.sender THEN
            coalesce(nullif($message.sent_version - $other.sent_version, 0), nullif($message.sequence - $other.sequence, 0)) > 0
        END,
        ($message.sent_at, $message.id) > ($other.sent_at, $other.id)
    );

-- Whether a projection's cursor is past an event, by the order in which this schema applies events (facts §1.5).
is_cursor_past($cursor, $event_id) :=
    coalesce(
        CASE WHEN orders_by_version() THEN version_of($cursor.last_event_id) > version_of($event_id) END,
        $cursor.last_event_id > $event_id
    );
