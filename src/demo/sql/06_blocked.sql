-- Rows that fail or are stuck. In the outbox and the projections, later rows of the stream wait behind them.

-- Retrying: the broker is back but busy, so the row waits for its next try. The rows before it were published.
CREATE TEMP TABLE retrying ON COMMIT DROP AS
SELECT e.n, e.event_id, e.stream_id, e.at, e.order_number, attempts, since, cause
FROM events AS e JOIN (VALUES (77, 4, 9, interval '15 seconds', 'broker busy'), (12, 6, 6, interval '40 seconds', 'broker busy'),
                              (58, 5, 10, interval '70 seconds', 'broker busy'), (93, 8, 4, interval '95 seconds', 'broker busy'),
                              (110, 3, 7, interval '120 seconds', 'broker busy'), (149, 9, 3, interval '10 seconds', 'slow publish'))
    AS r (n, v, attempts, since, cause) USING (n, v);
DELETE FROM wh_outbox AS o USING retrying AS r WHERE o.stream_id = r.stream_id AND o.created_at < r.at;
UPDATE wh_outbox AS o SET attempts = r.attempts FROM retrying AS r WHERE o.message_id = r.event_id;
SELECT process_outbox_failures(pg_temp.failure(event_id, cause, order_number), now() - since) FROM retrying;

-- Poison: an invoice that can never be published. 09_operator.sql parks it.
CREATE TEMP TABLE parked ON COMMIT DROP AS SELECT * FROM events WHERE n = 40 AND v = 6;
DELETE FROM wh_outbox AS o USING parked AS p WHERE o.stream_id = p.stream_id AND o.created_at < p.at;
UPDATE wh_outbox AS o SET attempts = 8 FROM parked AS p WHERE o.message_id = p.event_id;
SELECT process_outbox_failures(pg_temp.failure(event_id, 'invoice number taken', order_number), now() - interval '23 minutes')
FROM parked;

-- At most once: an occurrence of the payout failed, so the service never runs it again, and the later ones wait. The
-- database writes occurrences, with their own kind of envelope and without a destination (facts §15.3).
INSERT INTO wh_outbox (message_id, message_type, event_data, metadata, stream_id, partition_number, attempts, instance_id, created_at)
SELECT id, event_type, jsonb_build_object('id', id, 'Payload', event_data, 'hops', '[]'::jsonb),
       jsonb_build_object('scheduleId', schedule_id, 'occurrence', occurrence_count - 6 + k, 'deliveryGuarantee', 1),
       stream_id, compute_partition(stream_id), CASE k WHEN 1 THEN 1 ELSE 0 END,
       CASE k WHEN 1 THEN (SELECT instance_id FROM instance WHERE name = 'vanished') END, at
FROM wh_schedules, generate_series(1, 6) AS k, LATERAL (SELECT now() - interval '66 minutes' + k * interval '10 minutes' AS at) AS time,
     pg_temp.id_at(at, 'occurrence ' || k) AS id;
INSERT INTO wh_schedule_runs (schedule_id, occurrence_id, fired_at, status, duration_ms, instance_id)
SELECT schedule_id, pg_temp.id_at(at, 'occurrence ' || k), at, 0, 400 + pg_temp.pick('run' || k, 900), (SELECT instance_id FROM instance WHERE name = 'a')
FROM wh_schedules, generate_series(-5, 0) AS k, LATERAL (SELECT now() - interval '66 minutes' + k * interval '10 minutes' AS at) AS time;
SELECT process_outbox_failures(pg_temp.failure(message_id, 'bank silent', ''), now() - interval '55 minutes')
FROM wh_outbox WHERE destination IS NULL AND attempts = 1;
INSERT INTO wh_active_streams (stream_id, partition_number, assigned_instance_id)
SELECT stream_id, compute_partition(stream_id), (SELECT instance_id FROM instance WHERE name = 'a') FROM wh_schedules;

-- The vanished instance leased a projection item thirteen minutes ago, for an hour. A claim begins with the lowest
-- event id (facts §4).
UPDATE wh_perspective_events AS w
SET instance_id = i.instance_id, claimed_at = now() - interval '13 minutes', lease_expiry = now() + interval '47 minutes', attempts = 1
FROM instance AS i
WHERE w.event_id = (SELECT event_id FROM events WHERE n = 121 AND v >= 8 ORDER BY event_id LIMIT 1)
  AND w.perspective_name = 'OrderSummaryProjection' AND i.name = 'vanished';

-- Failing inbox rows, which block nothing. Most retry, six are at the cap, and three passed it without
-- reporting an error.
UPDATE wh_inbox_state AS w SET attempts = CASE WHEN a.n % 28 = 5 THEN 10 ELSE 1 + a.n % 6 END
FROM arrival AS a WHERE w.message_id = a.message_id AND a.j = 3 AND (a.n % 28 = 5 OR a.n % 3 = 0);
SELECT process_inbox_failures(pg_temp.failure(message_id, cause, 'SO-2026-' || 104000 + n),
                              now() - interval '1 second' * pg_temp.pick('since' || n, 110))
FROM arrival, LATERAL (SELECT (ARRAY['bug', 'version taken', 'bug', 'provider busy', 'deadlock'])[1 + pg_temp.pick('reason' || n, 5)] AS cause) AS c
WHERE j = 3 AND n <= 172 AND (n % 28 = 5 OR n % 3 = 0);
-- No retry becomes due in the first minutes, so that the demo starts with the counts that the docs show.
UPDATE wh_inbox_state SET scheduled_for = scheduled_for + interval '3 minutes'
WHERE scheduled_for > now() AND scheduled_for < now() + interval '3 minutes';
UPDATE wh_inbox_state AS w SET attempts = 16, instance_id = i.instance_id, lease_expiry = now() - interval '9 minutes'
FROM arrival AS a, instance AS i
WHERE w.message_id = a.message_id AND a.j = 5 AND a.n IN (18, 87, 144) AND i.name = 'vanished';
-- The service stores an event at its first claim (facts §4).
UPDATE wh_inbox_state SET chain_emitted_at = received_at WHERE is_event AND attempts > 0;

-- Two projection items that have reached the failure limit (facts §1.4).
UPDATE wh_perspective_events AS w
SET attempts = 23, failures = 10, status = 32769, failure_reason = 99, error = pg_temp.error('projection bug', ''), claimed_at = now() - interval '4 minutes',
    scheduled_for = now() - interval '5 seconds'
FROM events AS e
WHERE w.event_id = e.event_id AND w.perspective_name = 'OrderSummaryProjection' AND e.v = 8 AND e.n IN (64, 133);
