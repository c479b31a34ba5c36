-- Building blocks of the incident: time-ordered ids, and messages in the forms that the library writes (facts §15). All
-- these files run in one transaction, so now() is the same in each.

-- A UUIDv7 of the moment `at`; the same seed gives the same random part.
CREATE FUNCTION pg_temp.id_at(at timestamptz, seed text) RETURNS uuid LANGUAGE sql IMMUTABLE AS $$
    SELECT (lpad(to_hex(floor(extract(epoch FROM at) * 1000)::bigint), 12, '0') || '7' || substr(h, 1, 3)
            || substr('89ab', 1 + ('x' || substr(h, 4, 1))::bit(4)::integer % 4, 1) || substr(h, 5, 15))::uuid
    FROM md5(seed) AS h
$$;

-- The id of a message that a receptor emits (facts §19.1). It has the first 80 bits of the first message of its chain, the
-- ordinal 0, and the last 36 bits of `id`. So the ids of a chain sort at random.
CREATE FUNCTION pg_temp.derived_id(first uuid, id uuid) RETURNS uuid LANGUAGE sql IMMUTABLE AS $$
    SELECT (left(first::text, 24) || '000' || right(id::text, 9))::uuid
$$;

-- A number from 0 to `below` - 1 that looks random.
CREATE FUNCTION pg_temp.pick(seed text, below integer) RETURNS integer LANGUAGE sql IMMUTABLE AS $$
    SELECT (('x' || substr(md5(seed), 1, 7))::bit(28)::integer) % below
$$;

-- The name of a type in the event store and in the associations. `area` is the part of the shop that declares it.
CREATE FUNCTION pg_temp.stored_type(area text, name text) RETURNS text LANGUAGE sql IMMUTABLE AS $$
    SELECT format('Shop.%1$s.Contracts.%2$s, Shop.%1$s.Contracts', area, name)
$$;

-- The name of a type in the queues. Most senders include the version, but the loyalty service doesn't.
CREATE FUNCTION pg_temp.queued_type(area text, name text) RETURNS text LANGUAGE sql IMMUTABLE AS $$
    SELECT pg_temp.stored_type(area, name)
           || CASE area WHEN 'Loyalty' THEN '' ELSE ', Version=1.42.0.0, Culture=neutral, PublicKeyToken=null' END
$$;

-- The envelope of a message that hasn't been published. All messages of a stream belong to one trace.
CREATE FUNCTION pg_temp.envelope(id uuid, payload jsonb, sender text, sent_at timestamptz, topic text, stream uuid, scope jsonb)
RETURNS jsonb LANGUAGE sql STABLE AS $$
    SELECT jsonb_build_object(
        'v', 1, 'dc', '{"m": 2, "s": 1, "d": false}'::jsonb, 'id', id, 'p', payload,
        'sid', '00000000-0000-0000-0000-000000000000', 'sseq', 0,
        'h', jsonb_build_array(jsonb_strip_nulls(jsonb_build_object(
            'co', md5('correlation ' || stream)::uuid,
            'tp', '00-' || md5('trace ' || stream) || '-' || left(md5(id::text), 16) || '-01',
            'si', jsonb_build_object('sn', 'Shop.' || sender, 'ii', md5(sender)::uuid, 'hn', lower(sender) || '-0', 'pi', 1),
            'ts', to_char(sent_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.US"0+00:00"'),
            'to', topic,
            'md', jsonb_build_object('AggregateId', stream),
            'sc', CASE WHEN scope IS NOT NULL THEN jsonb_build_object('v', jsonb_build_object('Sc', scope)) END))))
$$;

-- Publishing adds the sender's id and commit sequence to an envelope.
CREATE FUNCTION pg_temp.published(envelope jsonb, sender uuid, sequence bigint) RETURNS jsonb LANGUAGE sql STABLE AS $$
    SELECT envelope || jsonb_build_object('sid', sender, 'sseq', sequence)
$$;

CREATE FUNCTION pg_temp.metadata(envelope jsonb) RETURNS jsonb LANGUAGE sql STABLE AS $$
    SELECT jsonb_build_object('MessageId', envelope -> 'id', 'Hops', envelope -> 'h')
$$;

CREATE FUNCTION pg_temp.envelope_type(message_type text) RETURNS text LANGUAGE sql IMMUTABLE AS $$
    SELECT format('Whizbang.Core.Observability.MessageEnvelope`1[[%s]], Whizbang.Core', message_type)
$$;

-- Puts a published event into the inbox, with the state row that a claim needs (facts §1.3).
CREATE FUNCTION pg_temp.receive(name text, type text, body jsonb, scope jsonb, stream uuid, at timestamptz)
RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    id uuid := body ->> 'id';
BEGIN
    INSERT INTO wh_inbox (message_id, handler_name, message_type, event_data, metadata, scope, stream_id, is_event, received_at,
                          source_service_id, source_commit_sequence)
    VALUES (id, name || 'Handler', type, body, pg_temp.metadata(body) || jsonb_build_object('dc', body -> 'dc'), scope, stream, true, at,
            (body ->> 'sid')::uuid, (body ->> 'sseq')::bigint);
    INSERT INTO wh_inbox_state (message_id, stream_id, received_at, is_event, partition_number)
    VALUES (id, stream, at, true, compute_partition(stream));
END $$;
