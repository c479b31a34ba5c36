-- The data of the bulk benchmark, for any era: bench.letters dead letters that nobody has recovered, over a fifth as many
-- streams, and as many waiting outbox rows in those streams. Seven of ten are of the outbox, half of these events; two of
-- the inbox, seen before; one of a projection, of an event that is stored. The same rows for the same number.

-- Let one person replay any number without approval.
DELETE FROM whizbang_operator.policy;

\ir messages.sql

-- The heartbeat outlasts the benchmark, so that the instance is notified.
INSERT INTO wh_service_instances (instance_id, service_name, host_name, process_id, last_heartbeat_at)
VALUES (pg_temp.id_at('2026-01-01+00', 'instance'), 'orders', 'host', 1, now() + interval '1 day');

CREATE TEMP TABLE streams AS
SELECT n, pg_temp.id_at('2026-01-01+00'::timestamptz + n * interval '1 second', 'stream ' || n) AS id
FROM generate_series(0, current_setting('bench.letters')::integer / 5 - 1) AS n;

INSERT INTO wh_active_streams (stream_id, partition_number, assigned_instance_id, lease_expiry)
SELECT id, compute_partition(id), pg_temp.id_at('2026-01-01+00', 'instance'), now() + interval '1 day'
FROM streams;

-- A stream's dead letters and what waits in it are not stored side by side: they come in over days.
CREATE TEMP TABLE messages AS
SELECT i, s.id AS stream_id, i / (SELECT count(*) FROM streams) AS version, at,
       pg_temp.id_at(at, 'dead ' || i) AS id, pg_temp.id_at(at + interval '1 hour', 'death ' || i) AS dead_letter_id,
       pg_temp.id_at(at, 'event ' || i) AS event_id,
       CASE WHEN i % 10 < 7 THEN 'wh_outbox' WHEN i % 10 < 9 THEN 'wh_inbox' ELSE 'wh_perspective_events' END AS source
FROM (SELECT current_setting('bench.letters')::integer AS letters) AS size,
     LATERAL generate_series(0, letters - 1) AS i,
     LATERAL (SELECT now() - interval '3 days' + interval '2 days' * i / letters AS at) AS time
JOIN LATERAL (SELECT s.id FROM streams AS s WHERE s.n = i % (letters / 5)) AS s ON true
ORDER BY i;

INSERT INTO wh_event_store (event_id, stream_id, aggregate_id, aggregate_type, event_type, scope, version, created_at,
                            commit_sequence)
SELECT CASE m.source WHEN 'wh_outbox' THEN m.id ELSE m.event_id END, m.stream_id, m.stream_id, 'Order', pg_temp.stored_type(m.i),
       pg_temp.scope(m.i), m.version, m.at, m.i
FROM messages AS m
WHERE (m.source = 'wh_outbox' AND m.i % 2 = 0) OR m.source = 'wh_perspective_events';

-- A projection's dead letter is refused if its event has no body.
DO $$
BEGIN
    IF to_regclass('wh_event_body') IS NOT NULL THEN
        INSERT INTO wh_event_body (event_id, event_data, metadata)
        SELECT m.event_id, '{}', '{}' FROM messages AS m WHERE m.source = 'wh_perspective_events'
        ON CONFLICT DO NOTHING;
    END IF;
END $$;

INSERT INTO wh_message_deduplication (message_id, first_seen_at)
SELECT m.id, m.at FROM messages AS m WHERE m.source = 'wh_inbox';

INSERT INTO wh_outbox (message_id, destination, message_type, envelope_type, event_data, metadata, scope, stream_id,
                       partition_number, created_at)
SELECT (body ->> 'id')::uuid, 'payments', pg_temp.queued_type(m.i), pg_temp.envelope_type(m.i), body, pg_temp.metadata(body),
       pg_temp.scope(m.i), m.stream_id, compute_partition(m.stream_id), waiting.at
FROM messages AS m, LATERAL (SELECT m.at + (m.i % 3 - 1) * interval '2 hours' AS at) AS waiting,
     pg_temp.envelope(m.i, pg_temp.id_at(waiting.at, 'waiting ' || m.i), m.stream_id, waiting.at) AS body;

ALTER TABLE wh_dead_letters DISABLE TRIGGER USER;
INSERT INTO wh_dead_letters (dead_letter_id, source_table, source_id, stream_id, message_type, destination, perspective_name,
                             envelope, metadata, failure_reason, error_text, attempts_when_dlq, dead_lettered_at, recovery_status,
                             next_recovery_at, generation, error_fingerprint, error_fingerprint_version)
SELECT m.dead_letter_id, m.source, m.id, m.stream_id, CASE WHEN is_item THEN 'perspective_event' ELSE pg_temp.queued_type(m.i) END,
       CASE m.source WHEN 'wh_outbox' THEN 'payments' END, CASE WHEN is_item THEN 'OrderSummary' END,
       CASE WHEN is_item THEN jsonb_build_object('event_id', m.event_id, 'perspective_name', 'OrderSummary') ELSE pg_temp.saved(body) END,
       CASE WHEN is_item THEN '{}' ELSE pg_temp.metadata(body) END,
       5, pg_temp.error_text(m.i, m.source), 10, m.at + interval '1 hour', 0, now() + interval '1 day',
       pg_temp.generation(m.i, current_setting('bench.letters')::integer), left(md5((m.i % 25)::text), 16), 1
FROM messages AS m, LATERAL (SELECT m.source = 'wh_perspective_events' AS is_item) AS kind,
     pg_temp.envelope(m.i, m.id, m.stream_id, m.at) AS body;
ALTER TABLE wh_dead_letters ENABLE TRIGGER USER;
