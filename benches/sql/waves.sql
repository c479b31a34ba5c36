-- bench.rows dead outbox messages in streams of five, whose ids sort backwards or, if bench.ids is 'ascending', forwards.

\ir messages.sql

DELETE FROM whizbang_operator.policy;

INSERT INTO wh_service_instances (instance_id, service_name, host_name, process_id, last_heartbeat_at)
VALUES (md5('worker')::uuid, 'orders', 'host', 1, now() + interval '1 day');

INSERT INTO wh_outbox (message_id, destination, message_type, envelope_type, event_data, metadata, scope, stream_id,
                       partition_number, status, attempts, error, created_at)
SELECT id, 'payments', pg_temp.queued_type(i), pg_temp.envelope_type(i), body, pg_temp.metadata(body), pg_temp.scope(i), stream,
       compute_partition(stream), 32769, 10, pg_temp.publish_error(1), at
FROM generate_series(0, current_setting('bench.rows')::integer - 1) AS i,
     LATERAL (SELECT now() - interval '1 day' + i * interval '1 second' AS at,
                     CASE current_setting('bench.ids') WHEN 'ascending' THEN i ELSE -i END AS id_rank) AS row,
     LATERAL (SELECT pg_temp.id_at(now() - interval '1 day' + id_rank * interval '1 second', 'message ' || i) AS id,
                     pg_temp.id_at('2026-01-01+00', 'stream ' || i / 5) AS stream
              OFFSET 0) AS ids,
     LATERAL (SELECT pg_temp.envelope(i, id, stream, at) AS body OFFSET 0) AS message;

SELECT count(move_to_dead_letters(gen_random_uuid(), 'wh_outbox', message_id, 5, error, md5('worker')::uuid, 'g'))
FROM (SELECT * FROM wh_outbox ORDER BY created_at) AS dying;

-- Completes what is due and not blocked, 100 rows at a time, until it has sent all of them. It has no leases and no broker,
-- so it is faster than a real worker.
CREATE PROCEDURE send_all(p_count integer) LANGUAGE plpgsql AS $$
DECLARE
    v_claimed uuid[];
BEGIN
    SET enable_seqscan = off;
    SET jit = off;
    WHILE p_count > 0 LOOP
        v_claimed := ARRAY(
            SELECT w.message_id FROM wh_outbox AS w
            WHERE (w.scheduled_for > now()) IS NOT TRUE AND w.processed_at IS NULL AND w.published_at IS NULL AND (
                SELECT true FROM wh_outbox AS blocker
                WHERE blocker.stream_id = w.stream_id AND blocker.created_at < w.created_at AND blocker.processed_at IS NULL
                  AND blocker.published_at IS NULL AND (blocker.scheduled_for > now()) IS TRUE
                LIMIT 1
            ) IS NULL
            LIMIT 100
        );
        PERFORM complete_outbox_published(v_claimed);
        COMMIT;
        p_count := p_count - cardinality(v_claimed);
        PERFORM pg_sleep(0.05) WHERE cardinality(v_claimed) = 0;
    END LOOP;
END $$;
