-- The messages of the checkouts. Each checkout is a stream. Those that succeeded have only events left.

INSERT INTO wh_event_store (event_id, stream_id, aggregate_id, aggregate_type, event_type, version, created_at, commit_sequence, origin_service_id)
SELECT pg_temp.id_at(at, format('checkout event %s %s', n, ordinal)), checkout_id, checkout_id, 'Shop.Checkout.Checkout',
       pg_temp.stored_type('Checkout', name), row_number() OVER (PARTITION BY n ORDER BY ordinal), at,
       (SELECT max(commit_sequence) FROM wh_event_store) + row_number() OVER (ORDER BY at, n, ordinal), (SELECT service_id FROM wh_service_config)
FROM (SELECT n, checkout_id, 0 AS ordinal, 'CheckoutStarted' AS name, started_at AS at FROM checkout
      UNION ALL
      SELECT n, checkout_id, ordinal, name, at FROM checkout_log JOIN (VALUES
          ('RESERVED', true, 'StockReserved'), ('RESERVED', false, 'StockReleased'), ('PAID', true, 'PaymentCaptured'),
          ('PAID', false, 'PaymentDeclined'), ('SHIPPED', true, 'ParcelShipped'), ('SHIPPED', false, 'ParcelRefused'))
          AS event (step, done, name) USING (step, done)
      UNION ALL
      SELECT n, checkout_id, 9, initcap(state), started_at + span FROM checkout
      WHERE state IN ('COMPLETED', 'FAILED') AND started_at + span < now()) AS event;
INSERT INTO wh_event_body (event_id, event_data, metadata)
SELECT event_id, jsonb_build_object('CheckoutId', stream_id, 'Total', total, 'Currency', currency),
       jsonb_build_object('Hops', jsonb_build_array(jsonb_build_object('ts', created_at, 'co', md5('correlation ' || stream_id)::uuid)))
FROM wh_event_store JOIN checkout ON stream_id = checkout_id;

-- Undelivered commands to participants, and their undelivered replies.
CREATE TEMP TABLE unsettled ON COMMIT DROP AS
SELECT n, checkout_id, sent_at, m.source_table, name, pg_temp.queued_type(area, name) AS type, topic, attempts, cause, dies_after, message_id,
       CASE m.source_table
           WHEN 'wh_outbox' THEN pg_temp.envelope(message_id, payload, 'Orders', sent_at, topic, checkout_id, NULL)
           ELSE pg_temp.published(pg_temp.envelope(message_id, payload, area, sent_at, topic, checkout_id, NULL),
                                  pg_temp.id_at('2026-01-12 09:00+00', area), 0) END AS body
FROM checkout AS c JOIN (VALUES
    ('being undone', 'wh_outbox', 'Warehouse', 'ReleaseStock', 'shop.warehouse', 0, NULL, NULL),
    ('shipped unpaid', 'wh_outbox', 'Payments', 'CapturePayment', 'shop.payments', 0, NULL, NULL),
    ('captured twice', 'wh_outbox', 'Payments', 'RefundPayment', 'shop.payments', 0, NULL, NULL),
    ('payment throttled', 'wh_outbox', 'Payments', 'CapturePayment', 'shop.payments', 4, 'broker busy', NULL),
    ('payment dead', 'wh_outbox', 'Payments', 'CapturePayment', 'shop.payments', 10, 'broker busy', interval '18 minutes'),
    ('refund dead', 'wh_outbox', 'Payments', 'RefundPayment', 'shop.refunds', 10, 'no topic', interval '21 minutes'),
    ('answer unreadable', 'wh_inbox', 'Payments', 'PaymentConfirmed', 'shop.checkout', 1, 'unreadable', interval '1 second'),
    ('two drivers', 'wh_inbox', 'Carriers', 'ParcelCollected', 'shop.checkout', 5, 'version taken', NULL))
    AS m (course, source_table, area, name, topic, attempts, cause, dies_after) USING (course),
    LATERAL (SELECT started_at + span + interval '1 second' AS sent_at) AS time,
    LATERAL (SELECT pg_temp.id_at(sent_at, 'message of checkout ' || n) AS message_id,
                    jsonb_build_object('CheckoutId', checkout_id, 'Total', total, 'Currency', currency) AS payload) AS sent;

INSERT INTO wh_outbox (message_id, destination, message_type, envelope_type, event_data, metadata, stream_id, partition_number, attempts, created_at)
SELECT message_id, topic, type, pg_temp.envelope_type(type), body, pg_temp.metadata(body), checkout_id, compute_partition(checkout_id),
       attempts, sent_at
FROM unsettled WHERE source_table = 'wh_outbox';
SELECT pg_temp.receive(name, type, body, NULL, checkout_id, sent_at) FROM unsettled WHERE source_table = 'wh_inbox';
UPDATE wh_inbox_state AS s SET attempts = u.attempts, chain_emitted_at = s.received_at
FROM unsettled AS u WHERE u.message_id = s.message_id;
INSERT INTO wh_message_deduplication (message_id, first_seen_at, observation_count)
SELECT message_id, sent_at, 1 FROM unsettled WHERE source_table = 'wh_inbox';
INSERT INTO wh_active_streams (stream_id, partition_number, assigned_instance_id)
SELECT checkout_id, compute_partition(checkout_id), (SELECT instance_id FROM instance WHERE name = 'b') FROM unsettled WHERE dies_after IS NULL;

-- Some failed but have attempts left, so they are tried again.
SELECT process_outbox_failures(pg_temp.failure(message_id, cause, ''), now() - interval '30 seconds')
FROM unsettled WHERE source_table = 'wh_outbox' AND attempts > 0 AND dies_after IS NULL;
SELECT process_inbox_failures(pg_temp.failure(message_id, cause, ''), now() - interval '50 seconds')
FROM unsettled WHERE source_table = 'wh_inbox' AND dies_after IS NULL;

-- The others are dead letters that wait for a person.
SELECT pg_temp.die(pg_temp.id_at(sent_at + dies_after, 'death of checkout ' || n), sent_at + dies_after, source_table, message_id, attempts,
                   cause, message_id::text, (SELECT instance_id FROM instance WHERE name = 'a'), pg_temp.generation())
FROM unsettled WHERE dies_after IS NOT NULL ORDER BY sent_at + dies_after;
SELECT mark_dead_letter_holding(dead_letter_id) FROM wh_dead_letters JOIN unsettled ON source_id = message_id;

SELECT aggregate_dead_letters();
