-- Messages and errors in the forms and sizes that the library writes (facts §15), made from a number.

CREATE FUNCTION pg_temp.id_at(at timestamptz, seed text) RETURNS uuid LANGUAGE sql IMMUTABLE AS $$
    SELECT (lpad(to_hex(floor(extract(epoch FROM at) * 1000)::bigint), 12, '0') || '7' || substr(md5(seed), 1, 3)
            || '8' || substr(md5(seed), 5, 15))::uuid
$$;

CREATE FUNCTION pg_temp.stored_type(n integer) RETURNS text LANGUAGE sql STABLE AS $$
    SELECT format('Shop.Orders.Contracts.Event%s, Shop.Orders.Contracts', n % 40)
$$;

-- One type in ten has no version.
CREATE FUNCTION pg_temp.queued_type(n integer) RETURNS text LANGUAGE sql STABLE AS $$
    SELECT pg_temp.stored_type(n) || CASE WHEN n % 40 < 36 THEN ', Version=1.0.0.0, Culture=neutral, PublicKeyToken=null' ELSE '' END
$$;

CREATE FUNCTION pg_temp.envelope_type(n integer) RETURNS text LANGUAGE sql STABLE AS $$
    SELECT format('Whizbang.Core.Observability.MessageEnvelope`1[[%s]], Whizbang.Core', pg_temp.queued_type(n))
$$;

CREATE FUNCTION pg_temp.scope(n integer) RETURNS jsonb LANGUAGE sql STABLE AS $$
    SELECT jsonb_build_object('t', 'tenant-' || n % 20, 'u', 'u-' || n % 5000)
$$;

CREATE FUNCTION pg_temp.envelope(n integer, id uuid, stream uuid, at timestamptz) RETURNS jsonb LANGUAGE sql STABLE AS $$
    SELECT jsonb_build_object(
        'v', 1, 'dc', '{"m": 2, "s": 1, "d": false}'::jsonb, 'id', id, 'sid', '00000000-0000-0000-0000-000000000000', 'sseq', 0,
        'p', jsonb_build_object('OrderId', stream, 'OrderNumber', 'SO-' || n, 'Total', round(n % 10000 / 100.0, 2), 'Channel', n % 3),
        'h', jsonb_build_array(jsonb_build_object(
            'co', md5('correlation ' || n)::uuid,
            'tp', format('00-%s-%s-01', md5('trace ' || n), left(md5('span ' || n), 16)),
            'si', '{"sn": "Shop.Orders", "ii": "019b7b2e-2800-7000-8000-000000000001", "hn": "host-1", "pi": 1}'::jsonb,
            'ts', at, 'to', 'shop.orders', 'md', jsonb_build_object('AggregateId', stream),
            'sc', jsonb_build_object('v', jsonb_build_object('Sc', pg_temp.scope(n))))))
$$;

CREATE FUNCTION pg_temp.metadata(envelope jsonb) RETURNS jsonb LANGUAGE sql STABLE AS $$
    SELECT jsonb_build_object('MessageId', envelope -> 'id', 'Hops', envelope -> 'h')
$$;

-- The envelope column of a dead letter.
CREATE FUNCTION pg_temp.saved(envelope jsonb) RETURNS jsonb LANGUAGE sql STABLE AS $$
    SELECT jsonb_build_object('event_data', envelope, 'metadata', pg_temp.metadata(envelope))
$$;

CREATE FUNCTION pg_temp.publish_error(n integer) RETURNS text LANGUAGE sql STABLE AS $$
    SELECT 'ServiceBusException: The operation did not complete within the allotted timeout of 00:00:30. Reference:' || md5(n::text)::uuid
$$;

CREATE FUNCTION pg_temp.receptor_error(n integer) RETURNS text LANGUAGE sql STABLE AS $$
    SELECT format(E'Lifecycle stage PostInbox failed: System.InvalidOperationException: cannot handle SO-%s\n', n)
           || format(E'   at Shop.Orders.Receptor%s.HandleAsync(IMessage message) in /src/Orders/Receptor.cs:line %s\n', n % 25, n % 90)
           || repeat(E'   at Whizbang.Core.Pipeline.Stage.InvokeAsync(IMessageEnvelope envelope, CancellationToken token)\n', 12)
$$;

-- The text of a dead letter. That of the inbox has the row's error twice.
CREATE FUNCTION pg_temp.error_text(n integer, source text) RETURNS text LANGUAGE sql STABLE AS $$
    SELECT CASE source
        WHEN 'wh_outbox' THEN pg_temp.publish_error(n)
        WHEN 'wh_inbox' THEN pg_temp.receptor_error(n) || ', last error: ' || pg_temp.receptor_error(n)
        ELSE 'PerspectiveWorker dead-lettered perspective event: failures=11 > max=10, last error: 40P01: deadlock detected' END
$$;

-- The oldest tenth of the dead letters has a generation of the application's own.
CREATE FUNCTION pg_temp.generation(n integer, letters integer) RETURNS text LANGUAGE sql STABLE AS $$
    SELECT CASE WHEN n < letters / 10 THEN '1.4.0+abcdef0' ELSE 'whizbang/0.900.0+8c1f2e7' END
$$;
