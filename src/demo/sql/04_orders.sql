-- 280 orders, each with its own stream and up to twelve events in the event store. Orders 1 to 158 came in during the last
-- hour. Orders 159 to 172 came in earlier, and twelve of them have a message that died minutes ago. Orders 173 to 200 are
-- old, and have no work rows left. The rest were under way while the broker was down, and got no further.

CREATE TEMP TABLE orders ON COMMIT DROP AS
SELECT n, placed_at, pg_temp.id_at(placed_at, 'order ' || n) AS stream_id, 'SO-2026-' || 104000 + n AS order_number,
       until - placed_at AS span, last_version,
       (ARRAY['acme-eu', 'acme-us', 'nordwind', 'sakura-jp', 'souq-ae'])[1 + pg_temp.pick('tenant' || n, 5)] AS tenant,
       (ARRAY['佐藤 美咲', 'ليلى حداد', 'Zoë Müller', 'Oluwaseun Adéyẹmí', 'Нина Петрова', 'Jack O''Neil', '김서연', 'Ana Sá 🎁'])
           [1 + pg_temp.pick('customer' || n, 8)] AS customer,
       (ARRAY['緑茶セット', 'قهوة عربية', 'Coffee grinder', 'Wanderrucksack 45 l', 'Чайник', '🧦 Socks, 3 pairs'])
           [1 + pg_temp.pick('product' || n, 6)] AS product,
       round((990 + pg_temp.pick('price' || n, 24000)) / 100.0, 2) AS total
FROM (
    SELECT n, now() - interval '55 minutes' + n * interval '17 seconds' AS placed_at, now() AS until, 12 AS last_version
    FROM generate_series(1, 158) AS n
    UNION ALL
    SELECT n, now() - (173 - n) * interval '97 seconds' - interval '110 minutes', now() - (173 - n) * interval '97 seconds' - interval '50 minutes', 12
    FROM generate_series(159, 172) AS n
    UNION ALL
    SELECT n, now() - (n - 170) * interval '5 hours' - interval '1 hour', now() - (n - 170) * interval '5 hours', 12
    FROM generate_series(173, 200) AS n
    UNION ALL
    -- Their events are ten seconds apart.
    SELECT n, placed_at, placed_at + interval '130 seconds', last_version
    FROM generate_series(201, 280) AS n,
         LATERAL (SELECT 3 + 3 * (n % 4) AS last_version) AS progress,
         LATERAL (SELECT now() - interval '43 minutes' - (280 - n) * interval '70 seconds' - last_version * interval '10 seconds' AS placed_at) AS time
) AS order_time;

CREATE TEMP TABLE events ON COMMIT DROP AS
SELECT o.*, v, name, at, first_id, event_id, row_number() OVER (ORDER BY at, event_id) AS sequence,
       jsonb_build_object('t', tenant, 'u', 'u-' || 7000 + pg_temp.pick('user' || n, 900)) AS scope,
       jsonb_build_object(
           'OrderId', stream_id, 'OrderNumber', order_number, 'Channel', pg_temp.pick('channel' || n, 3),
           'Customer', jsonb_build_object('Name', customer, 'Email', format('customer%s@example.com', n)),
           'Lines', jsonb_build_array(jsonb_build_object('Product', product, 'Quantity', 1 + pg_temp.pick('q' || n, 4))),
           'Total', total, 'Currency', 'EUR') AS payload
FROM orders AS o, unnest(ARRAY['OrderPlaced', 'PaymentRequested', 'PaymentAuthorized', 'StockReserved', 'AddressVerified',
                               'InvoiceIssued', 'PickListCreated', 'ParcelPacked', 'LabelPrinted', 'ParcelHandedOver',
                               'CustomerNotified', 'LoyaltyPointsGranted']) WITH ORDINALITY AS e (name, v),
     LATERAL (SELECT placed_at + span * (v / 13.0) + interval '1 millisecond' * pg_temp.pick(format('at %s %s', n, v), 900) AS at) AS time,
     LATERAL (SELECT pg_temp.id_at(placed_at + span / 13, format('event %s 1', n)) AS first_id OFFSET 0) AS first,
     LATERAL (SELECT CASE v WHEN 1 THEN first_id
                            ELSE pg_temp.derived_id(first_id, pg_temp.id_at(at, format('event %s %s', n, v))) END AS event_id OFFSET 0) AS id
WHERE v <= last_version;
CREATE INDEX ON events (n, v);
ANALYZE events;

-- What the service sends about an order: each event, and after three of them a command.
CREATE TEMP TABLE outgoing ON COMMIT DROP AS
SELECT n, v, last_version, stream_id, scope, order_number, sent.*,
       pg_temp.envelope(message_id, sent.payload, 'Orders', sent.at, destination, stream_id, scope) AS body
FROM events AS e, LATERAL (
    SELECT event_id AS message_id, true AS is_event, 'shop.orders' AS destination, pg_temp.queued_type('Orders', name) AS type, payload, at
    UNION ALL
    SELECT pg_temp.derived_id(first_id, pg_temp.id_at(at, format('command %s %s', n, v))), false, 'shop.' || lower(area),
           pg_temp.queued_type(area, command.name), payload || '{"CardNumber": "4111111111111111"}', at + interval '2 seconds 40 milliseconds'
    FROM (VALUES (3, 'Payments', 'CapturePayment'), (7, 'Warehouse', 'PickParcel'), (10, 'Mail', 'SendConfirmation'))
        AS command (after, area, name)
    WHERE after = v) AS sent;

-- Inserts messages in time order, which is also the publishing order (facts §4).
CREATE FUNCTION pg_temp.enqueue(messages outgoing[]) RETURNS void LANGUAGE sql AS $$
    INSERT INTO wh_outbox (message_id, destination, message_type, envelope_type, event_data, metadata, scope, stream_id,
                           partition_number, is_event, status, created_at)
    SELECT message_id, destination, type, pg_temp.envelope_type(type), body, pg_temp.metadata(body), scope, stream_id,
           compute_partition(stream_id), is_event, CASE WHEN is_event THEN 3 ELSE 1 END, at
    FROM unnest(messages) ORDER BY at, message_id
$$;

INSERT INTO wh_event_store (event_id, stream_id, aggregate_id, aggregate_type, event_type, scope, version, created_at,
                            commit_sequence, origin_service_id)
SELECT event_id, stream_id, stream_id, 'Shop.Orders.Order', pg_temp.stored_type('Orders', name), scope, v, at, sequence,
       (SELECT service_id FROM wh_service_config)
FROM events;

INSERT INTO wh_event_body (event_id, event_data, metadata)
SELECT message_id, payload, pg_temp.metadata(body) FROM outgoing WHERE is_event;

-- Streams belong to the two instances in turn.
INSERT INTO wh_active_streams (stream_id, partition_number, assigned_instance_id, created_at, last_activity_at)
SELECT stream_id, compute_partition(stream_id), i.instance_id, placed_at, now() - interval '1 second' * pg_temp.pick('seen' || n, 300)
FROM orders AS o JOIN instance AS i ON i.name = CASE WHEN n = 121 THEN 'vanished' WHEN n % 2 = 0 THEN 'a' ELSE 'b' END
WHERE n <= 172;
