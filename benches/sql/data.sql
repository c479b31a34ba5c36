-- The data of the benchmark, for any era: bench.rows outbox rows over a tenth as many streams, one in fifty of
-- them failed, and a tenth as many dead letters, half of them from the inbox. The same rows for the same number.

\ir messages.sql

CREATE FUNCTION pg_temp.pick(number integer, below integer) RETURNS integer LANGUAGE sql IMMUTABLE AS $$
    SELECT (hashint4(number) & 2147483647) % below
$$;

-- One instance stays alive throughout the benchmark; the other has stopped.
INSERT INTO wh_service_instances (instance_id, service_name, host_name, process_id, last_heartbeat_at)
SELECT pg_temp.id_at('2026-01-01+00', 'instance ' || i), 'orders', 'host-' || i, i,
       now() + CASE i WHEN 1 THEN interval '1 day' ELSE interval '-1 day' END
FROM generate_series(1, 2) AS i;

-- Retries lie a day ahead, so that none falls due while the benchmark runs.
INSERT INTO wh_outbox (message_id, destination, message_type, envelope_type, event_data, metadata, scope, stream_id,
                       partition_number, status, attempts, error, failure_reason, scheduled_for, instance_id, lease_expiry, created_at)
SELECT id, (ARRAY['payments', 'shipping', 'mail'])[1 + i % 3], pg_temp.queued_type(i), pg_temp.envelope_type(i),
       body, pg_temp.metadata(body), pg_temp.scope(i), stream,
       compute_partition(stream),
       CASE WHEN failed THEN 32769 ELSE 1 END,
       CASE WHEN failed THEN 1 + pg_temp.pick(i + 1, 20) ELSE 0 END,
       CASE WHEN failed THEN pg_temp.publish_error(i) END,
       CASE WHEN failed THEN (ARRAY[0, 1, 2, 4, 6, 8, 99])[1 + pg_temp.pick(i + 2, 7)] ELSE 99 END,
       CASE WHEN failed AND pg_temp.pick(i + 3, 10) = 0 THEN 'infinity'
            WHEN failed THEN now() + interval '1 day' + pg_temp.pick(i + 4, 300) * interval '1 second' END,
       CASE WHEN leased THEN pg_temp.id_at('2026-01-01+00', 'instance ' || 1 + i % 2) END,
       CASE WHEN leased THEN now() + interval '1 day' END,
       at
FROM (SELECT current_setting('bench.rows')::integer AS rows, current_setting('bench.rows')::integer / 10 AS streams) AS size,
     LATERAL generate_series(1, rows) AS i,
     LATERAL (SELECT now() - interval '10 days' + interval '9 days' * i / rows AS at, pg_temp.pick(i, 50) = 0 AS failed) AS row,
     LATERAL (SELECT NOT failed AND pg_temp.pick(i + 5, 100) = 0 AS leased) AS lease,
     LATERAL (SELECT pg_temp.id_at(at, 'message ' || i) AS id,
                     pg_temp.id_at('2026-01-01+00'::timestamptz + i % streams * interval '1 second', 'stream ' || i % streams) AS stream
              OFFSET 0) AS ids,
     LATERAL (SELECT pg_temp.envelope(i, id, stream, at) AS body OFFSET 0) AS message;

ALTER TABLE wh_dead_letters DISABLE TRIGGER USER;
INSERT INTO wh_dead_letters (dead_letter_id, source_table, source_id, stream_id, message_type, destination, envelope, metadata,
                             failure_reason, error_text, attempts_when_dlq, dead_lettered_at, recovery_status,
                             recovery_attempts, next_recovery_at, recovered_at, generation, error_fingerprint, error_fingerprint_version)
SELECT pg_temp.id_at(at, 'death ' || i), source, id, stream, pg_temp.queued_type(i), CASE source WHEN 'wh_outbox' THEN 'payments' END,
       pg_temp.saved(body), pg_temp.metadata(body), CASE WHEN i % 50 = 1 THEN 3 ELSE 5 END, pg_temp.error_text(i, source),
       10, at, status, (i % 3 = 0)::integer, CASE status WHEN 0 THEN now() + interval '1 day' END, CASE status WHEN 3 THEN at + interval '1 hour' END,
       pg_temp.generation(i, letters), left(md5(CASE source WHEN 'wh_inbox' THEN (i % 25)::text ELSE source END), 16), 1
FROM (SELECT current_setting('bench.rows')::integer / 10 AS letters) AS size,
     LATERAL generate_series(1, letters) AS i,
     LATERAL (SELECT now() - interval '31 days' + interval '30 days' * i / letters AS at,
                     (ARRAY[0, 0, 2, 2, 2, 3, 3, 4])[1 + pg_temp.pick(i, 8)] AS status,
                     CASE WHEN i % 2 = 0 THEN 'wh_outbox' ELSE 'wh_inbox' END AS source) AS row,
     LATERAL (SELECT pg_temp.id_at(at - interval '1 hour', 'dead ' || i) AS id,
                     pg_temp.id_at('2026-01-01+00'::timestamptz + i % letters * interval '1 second', 'stream ' || i % letters) AS stream
              OFFSET 0) AS ids,
     LATERAL (SELECT pg_temp.envelope(i, id, stream, at) AS body OFFSET 0) AS message;
ALTER TABLE wh_dead_letters ENABLE TRIGGER USER;
