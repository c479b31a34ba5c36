-- The backlog: about 5,000 rows in the three work tables, most of them untouched.

SELECT pg_temp.enqueue(array_agg(o)) FROM outgoing AS o WHERE n <= 172 AND v >= 3;

-- Nine messages per order from other services. Carriers' tracking updates have no tenant.
CREATE TEMP TABLE arrival ON COMMIT DROP AS
SELECT n, j, stream_id, a.name, pg_temp.queued_type(area, a.name) AS type, message_id, at, sent.scope,
       pg_temp.published(
           pg_temp.envelope(message_id, payload, area, at - interval '200 milliseconds', 'shop.orders', stream_id, sent.scope),
           pg_temp.id_at('2026-01-12 09:00+00', area), sequence) AS body
FROM events JOIN (VALUES
    (1, 'Payments', 'PaymentConfirmed'), (2, 'Payments', 'FundsCaptured'), (3, 'Warehouse', 'StockAllocated'),
    (4, 'Warehouse', 'ParcelPicked'), (5, 'Risk', 'ScoreComputed'), (6, 'Carriers', 'ParcelCollected'),
    (7, 'Carriers', 'TrackingUpdated'), (8, 'Loyalty', 'PointsBooked'), (9, 'Mail', 'MailDelivered'))
    AS a (j, area, name) ON a.j = events.v - 2,
     LATERAL (SELECT pg_temp.id_at(at - interval '200 milliseconds', format('arrival %s %s', n, j)) AS message_id,
                     CASE WHEN a.name <> 'TrackingUpdated' THEN events.scope END AS scope OFFSET 0) AS sent
WHERE n <= 200;

SELECT pg_temp.receive(name, type, body, scope, stream_id, at) FROM arrival WHERE n <= 172 ORDER BY at, message_id;

INSERT INTO wh_message_deduplication (message_id, first_seen_at, observation_count)
SELECT message_id, at, CASE WHEN n % 41 = 0 AND j = 2 THEN 3 + n % 5 ELSE 1 END FROM arrival WHERE n <= 172;

INSERT INTO wh_perspective_events (event_work_id, stream_id, perspective_name, event_id, status, created_at, partition_number)
SELECT pg_temp.id_at(at, perspective || event_id), stream_id, perspective, event_id, 1, at, compute_partition(stream_id)
FROM events JOIN (VALUES ('OrderSummaryProjection', 8), ('CustomerTimelineProjection', 11)) AS p (perspective, first) ON v >= first
WHERE n <= 172;

INSERT INTO wh_perspective_cursors (stream_id, perspective_name, last_event_id, status, processed_at)
SELECT stream_id, perspective, event_id, 2, at
FROM events JOIN (VALUES ('OrderSummaryProjection', 7), ('CustomerTimelineProjection', 10)) AS p (perspective, last)
    ON v = CASE WHEN n <= 172 THEN last ELSE last_version END;

-- Work in progress of the two instances.
UPDATE wh_outbox AS o SET instance_id = i.instance_id, lease_expiry = now() + interval '4 minutes', attempts = 1
FROM events AS e, instance AS i
WHERE o.message_id = e.event_id AND e.v = 3 AND e.n BETWEEN 1 AND 16 AND i.name = CASE WHEN e.n % 2 = 0 THEN 'a' ELSE 'b' END;
UPDATE wh_inbox_state AS w SET instance_id = i.instance_id, lease_expiry = now() + interval '4 minutes', attempts = 1
FROM arrival AS e, instance AS i
WHERE w.message_id = e.message_id AND e.j = 1 AND e.n BETWEEN 1 AND 24 AND i.name = CASE WHEN e.n % 2 = 0 THEN 'a' ELSE 'b' END;

-- Digests that wait to be sent together: scheduled for later, and not stuck.
UPDATE wh_outbox AS o SET coalesce_group = 'customer-digest', scheduled_for = now() + interval '20 minutes'
FROM events AS e WHERE o.message_id = e.event_id AND e.name = 'LoyaltyPointsGranted' AND e.n IN (30, 45, 60, 90, 120);
