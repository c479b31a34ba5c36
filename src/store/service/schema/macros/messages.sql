-- Macros for the ids, types, documents and errors of messages.
--
-- Text is compared in the default collation, because patterns fail in a nondeterministic one.

-- The id in a text, or null if it is not one.
try_uuid($text) := substring($text FROM '^[0-9A-Fa-f]{8}(?:-[0-9A-Fa-f]{4}){3}-[0-9A-Fa-f]{12}$')::uuid;

-- The number in a text, or null unless the text consists of one to nine digits.
try_int($text) := substring($text FROM '^\d{1,9}$')::int;

-- The time in a text that .NET has written in this century, or null. The pattern admits only times that exist, because
-- the cast would otherwise fail.
try_time($text) :=
    CASE WHEN ($text) ~ (
        '^20(?:[0-9]{2}-(?:(?:0[1-9]|1[0-2])-(?:0[1-9]|1[0-9]|2[0-8])|(?:0[13-9]|1[0-2])-(?:29|30)|(?:0[13578]|1[02])-31)'
        || '|(?:[02468][048]|[13579][26])-02-29)'
        || 'T(?:[01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](?:[.][0-9]{1,9})?(?:Z|[+-](?:0[0-9]|1[0-4]):[0-5][0-9])$'
    ) THEN ($text)::timestamptz END;

-- Old producers write this id for "no stream" (facts §6.17).
nil_uuid() := '00000000-0000-0000-0000-000000000000'::uuid;

-- Whether an id begins with a time. Its version is the 15th character.
is_uuid_v7($id) := substr($id::text, 15, 1) = '7';

-- The time in the first 48 bits of a UUIDv7.
time_of_uuid($id) := to_timestamp(('x' || left(replace($id::text, '-', ''), 12))::bit(48)::bigint / 1000.0);

-- An id that sorts after every UUIDv7 so far, and before nearly all random ids.
first_uuid_of_tomorrow() :=
    rpad(lpad(to_hex((extract(epoch FROM now() + interval '1 day') * 1000)::bigint), 12, '0'), 32, '0')::uuid;

-- The part of an error that whizbang reads, so that all commands agree on its signature and verdict.
-- left() counts characters even in a short text, which is slow.
error_start($text) :=
    CASE WHEN octet_length($text) > max_error_length() THEN left($text, max_error_length()) ELSE $text END;

-- The part of an error before its first frame.
error_message($text) := split_part($text, chr(10) || '   ', 1);

-- An error with a placeholder for each copy of its message.
error_stack($text) := replace($text, error_message($text), chr(1));

-- Whether a message's metadata may name a schedule. The hops are most of it, and never do.
may_be_occurrence($metadata) :=
    CASE WHEN jsonb_typeof($metadata) IN ('object', 'array')
         THEN lower((($metadata) - 'Hops')::text COLLATE "C") LIKE '%scheduleid%' END;

-- The metadata, if Rust has to look in it for a schedule.
schedule_metadata($metadata) := CASE WHEN may_be_occurrence($metadata) THEN $metadata END;

-- The sequence number that the sending service gave to the event in an envelope, or null.
origin_sequence_of($body) := nullif(substring($body ->> 'sseq' FROM '^\d{1,18}$')::bigint, 0);

-- Its version in the sender's stream, or null.
origin_version_of($body) := nullif(substring($body ->> 'sver' FROM '^\d{1,18}$')::bigint, 0);

-- Whether an envelope's type or a handler's name is one that the service's recovery made up (facts §6.1).
is_made_up_envelope($type) := $type = 'recovered';
is_made_up_handler($name) := $name IN ('recovered', 'broker-recovered');

-- The envelope type that a recovery gives a message that has none (facts §3.6).
default_envelope_type($message_type) :=
    format('Whizbang.Core.Observability.MessageEnvelope`1[[%s]], Whizbang.Core', $message_type);

-- The priority of a message that states none, and the one that the service's own recovery gives.
default_priority() := 150;
background_priority() := 250;

-- Projections wait until an event has its commit sequence, in the schemas that have those.
is_ready_for_projections($event) := $event.commit_sequence IS NOT NULL;

-- Whether a stored event has lost its body (facts §6.37), or null if the event is missing.
lacks_body($event_id) := SELECT stored.event_data IS NULL FROM events AS stored WHERE stored.event_id = $event_id;

-- The kind of an event, by its flags (facts §17.1).
is_ephemeral($flags) := $flags & 8 <> 0;
is_compacted($flags) := $flags & 16 <> 0;

-- Whether events were cut off the start of a stream. Early versions of wh_stream_lifecycle lack these columns.
has_lost_events($lifecycle) :=
    coalesce(to_jsonb($lifecycle) ->> 'truncated_through_version', to_jsonb($lifecycle) ->> 'archive_locator') IS NOT NULL;

-- Like `envelope::payload`, but null without an envelope.
payload_of($body) := coalesce($body -> 'p', $body -> 'Payload');

-- The library stores JSON null where it has no value, and other writers store SQL NULL (facts §17.1).
is_same_json($left, $right) := coalesce($left, 'null') = coalesce($right, 'null');

-- The scope of the last current hop that has one. A hop of type 1 only describes what caused the message.
scope_in_hops($hops) :=
    SELECT hop.value #> '{sc,v,Sc}'
    FROM jsonb_array_elements(CASE WHEN jsonb_typeof($hops) = 'array' THEN $hops ELSE '[]' END)
        WITH ORDINALITY AS hop (value, place)
    WHERE hop.value -> 'ty' IS DISTINCT FROM '1' AND jsonb_typeof(hop.value #> '{sc,v,Sc}') = 'object'
    ORDER BY hop.place DESC
    LIMIT 1;

-- The hops that a stored event's envelope needs. The store keeps at most one, without its stream, and without its scope if
-- that is the row's (facts §18.10).
hops_of_event($event) :=
    SELECT jsonb_set(CASE WHEN kept.hops -> 0 IS NULL THEN '[{}]' ELSE kept.hops END, '{0}',
               jsonb_build_object('ts', $event.created_at, 'md', jsonb_build_object('AggregateId', $event.stream_id))
               || CASE WHEN jsonb_typeof($event.scope) = 'object' AND scope_in_hops(kept.hops) IS NULL
                       THEN jsonb_build_object('sc', jsonb_build_object('v', jsonb_build_object('Sc', $event.scope)))
                       ELSE '{}' END
               || coalesce(kept.hops -> 0, '{}'))
    FROM (SELECT coalesce($event.metadata -> 'Hops', $event.metadata -> 'hops')) AS kept (hops);

-- The name of the handler that the service gives a received message, cut to fit the column's 500 characters.
handler_name_of($message_type) :=
    left(substring(regexp_replace($message_type, '[`,[].*$', '') FROM '[^.+]*$'), 500 - length('Handler')) || 'Handler';

-- Like `MessageType::without_version`. A regular expression is slow, and only a generic type needs one.
unversioned_type($name) :=
    CASE WHEN strpos($name COLLATE "default", '[') = 0 THEN split_part($name COLLATE "default", ', Version=', 1)
         ELSE regexp_replace($name COLLATE "default", ', ?(Version|Culture|PublicKeyToken)=[^],]*', '', 'g') END;

type_without_assembly($name) := split_part($name COLLATE "default", ',', 1);

-- `Created` for `Shop.Orders+Created, Shop`.
innermost_type($name) := split_part(translate(type_without_assembly($name), '+', '.'), '.', -1);

-- `Batch` for `Batch<OrderPlaced>`, and null for a type that is not generic.
generic_type_name($name) :=
    CASE WHEN strpos($name COLLATE "default", '`') > 0
         THEN split_part(split_part($name COLLATE "default", '`', 1), '.', -1) END;

-- Like `MessageType::short`, and null for a type that is not generic. It drops the assemblies and the namespaces, and
-- then turns the brackets into angle brackets, except those of arrays.
short_generic_type($name) :=
    CASE WHEN strpos($name COLLATE "default", '[') > 0 THEN
        replace(replace(replace(replace(replace(
            regexp_replace(regexp_replace($name COLLATE "default", ',[^][]*(?=]|$)', '', 'g'),
                           '[^][,]*[.]|`[0-9]*', '', 'g'),
        '[]', '{}'), '],[', ','), '[[', '<'), ']]', '>'), '{}', '[]')
    END;

-- Whether a LIKE pattern matches any form of a type's name.
type_is_like($name, $patterns) :=
    unversioned_type($name) LIKE ANY ($patterns)
    OR innermost_type($name) LIKE ANY ($patterns)
    OR generic_type_name($name) LIKE ANY ($patterns)
    OR short_generic_type($name) LIKE ANY ($patterns)
    OR type_without_assembly($name) LIKE ANY ($patterns)
    OR $name COLLATE "default" LIKE ANY ($patterns);

-- Whether a message only refers to a body that was offloaded (facts §15.4).
is_claim_type($name) := $name COLLATE "default" LIKE '%Whizbang.Core.Offloads.BodyClaimEnvelopePayload%';

-- Whether a dead letter's type may wrap that of its message. `dead_letters_as_sent` unwraps it.
is_wrapper_type($name) := $name COLLATE "default" LIKE '%MessageEnvelope`1[[%' OR is_claim_type($name);

-- Whether a stored type says nothing about the message.
is_unknown_type($name) := lower(coalesce($name COLLATE "default", '')) IN ('', 'unknown') OR is_claim_type($name);

-- Whether a row of wh_multi_stream_runs is a rebuild that whizbang has recorded. Other payloads need not be JSON.
is_own_rebuild($run) := strpos($run.payload, '"RequestedBy":"whizbang operation ') > 0;
