-- The messages of the checkouts. Each checkout is a stream. Those that succeeded have only events left.

INSERT INTO wh_event_store (event_id, stream_id, aggregate_id, aggregate_type, event_type, version, created_at, commit_sequence, origin_service_id)
SELECT pg_temp.id_at(at, format('checkout event %s %s', n, ordinal)), checkout_id, checkout_id, 'Shop.Checkout.Checkout',
       format('Shop.Checkout.Contracts.%s, Shop.Checkout.Contracts', name), row_number() OVER (PARTITION BY n ORDER BY ordinal), at,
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
SELECT event_id, jsonb_build_object('checkoutId', stream_id, 'total', jsonb_build_object('amount', total, 'currency', currency)), '{}'
FROM wh_event_store JOIN checkout ON stream_id = checkout_id;

-- Undelivered commands to participants, and their undelivered replies.
CREATE TEMP TABLE unsettled ON COMMIT DROP AS
SELECT n, checkout_id, course, sent_at, m.source_table, type, receiver, attempts, reason, dies_after, message_id, sender,
       pg_temp.envelope(message_id, jsonb_build_object('checkoutId', checkout_id, 'total', jsonb_build_object('amount', total, 'currency', currency)),
                        sender, 0, sent_at, CASE m.source_table WHEN 'wh_outbox' THEN receiver ELSE 'shop.checkout' END, checkout_id, NULL) AS body
FROM checkout AS c JOIN (VALUES
    ('being undone', 'wh_outbox', 'Warehouse.Contracts.ReleaseStock', 'shop.warehouse', 0, 99, NULL),
    ('payment throttled', 'wh_outbox', 'Payments.Contracts.CapturePayment', 'shop.payments', 4, 8, NULL),
    ('payment dead', 'wh_outbox', 'Payments.Contracts.CapturePayment', 'shop.payments', 10, 8, interval '18 minutes'),
    ('refund dead', 'wh_outbox', 'Payments.Contracts.RefundPayment', 'shop.payments', 10, 99, interval '21 minutes'),
    ('answer unreadable', 'wh_inbox', 'Payments.Contracts.PaymentConfirmed', 'PaymentReceptor', 11, 3, interval '25 minutes'),
    ('two drivers', 'wh_inbox', 'Carriers.Contracts.ParcelCollected', 'ShipmentReceptor', 5, 7, NULL))
    AS m (course, source_table, type, receiver, attempts, reason, dies_after) USING (course),
    LATERAL (SELECT started_at + span + interval '1 second' AS sent_at) AS time,
    LATERAL (SELECT pg_temp.id_at(sent_at, 'message of checkout ' || n) AS message_id,
                    CASE m.source_table WHEN 'wh_outbox' THEN (SELECT service_id FROM wh_service_config)
                                        ELSE pg_temp.id_at('2026-01-12 09:00+00', split_part(type, '.', 1)) END AS sender) AS sent;

INSERT INTO wh_outbox (message_id, destination, message_type, envelope_type, event_data, metadata, stream_id, partition_number, attempts, created_at)
SELECT message_id, receiver, name, pg_temp.envelope_type(name), body, '{}', checkout_id,
       compute_partition(checkout_id), attempts, sent_at
FROM unsettled, LATERAL (SELECT format('Shop.%s, Shop.%s', type, regexp_replace(type, '[.]\w+$', '')) AS name) AS named
WHERE source_table = 'wh_outbox';
INSERT INTO wh_inbox (message_id, handler_name, message_type, event_data, metadata, stream_id, is_event, received_at, source_service_id)
SELECT message_id, receiver, format('Shop.%s, Shop.%s', type, regexp_replace(type, '[.]\w+$', '')), body, '{}', checkout_id,
       true, sent_at, sender
FROM unsettled WHERE source_table = 'wh_inbox';
SELECT pg_temp.complete_inbox();
UPDATE wh_inbox_state AS s SET attempts = u.attempts, chain_emitted_at = s.received_at
FROM unsettled AS u WHERE u.message_id = s.message_id;
INSERT INTO wh_message_deduplication (message_id, first_seen_at, observation_count)
SELECT message_id, sent_at, 1 FROM unsettled WHERE source_table = 'wh_inbox';
INSERT INTO wh_active_streams (stream_id, partition_number, assigned_instance_id)
SELECT checkout_id, compute_partition(checkout_id), (SELECT instance_id FROM instance WHERE name = 'b') FROM unsettled WHERE dies_after IS NULL;

-- Some failed but have attempts left, so they are tried again.
SELECT process_outbox_failures(jsonb_agg(jsonb_build_object('MessageId', message_id, 'CompletedStatus', 1, 'FailureReason', reason,
                                                            'Error', pg_temp.failure(reason, ''))), now() - interval '30 seconds')
FROM unsettled WHERE source_table = 'wh_outbox' AND attempts > 0 AND dies_after IS NULL;
SELECT process_inbox_failures(jsonb_agg(jsonb_build_object('MessageId', message_id, 'CompletedStatus', 1, 'FailureReason', reason,
                                                           'Error', pg_temp.failure(reason, checkout_id || ', 4'))), now() - interval '50 seconds')
FROM unsettled WHERE source_table = 'wh_inbox' AND dies_after IS NULL;

-- The others are dead letters that wait for a person.
SELECT move_to_dead_letters(pg_temp.id_at(sent_at + dies_after, 'death of checkout ' || n), source_table, message_id, reason,
           CASE course WHEN 'refund dead' THEN 'Shop.Payments.Client.RefundException: 500 Internal Server Error from https://payments.internal/v2/refunds: no refund account is configured
   at Shop.Payments.Client.RefundClient.SendAsync(HttpRequestMessage request) in /src/Payments.Client/RefundClient.cs:line 97'
                       ELSE pg_temp.failure(reason, '') END,
           (SELECT instance_id FROM instance WHERE name = 'a'), 'orders-1.42.0+8c1f2e7')
FROM unsettled WHERE dies_after IS NOT NULL ORDER BY sent_at + dies_after;
UPDATE wh_dead_letters AS l SET dead_lettered_at = sent_at + dies_after FROM unsettled AS u WHERE l.source_id = u.message_id;
SELECT mark_dead_letter_holding(dead_letter_id) FROM wh_dead_letters JOIN unsettled ON source_id = message_id;

SELECT aggregate_dead_letters();
