-- The data of an outage, from 0.2603 on. The tests of `tests/store/cliffs.rs` use it too. bench.shape is one of:
--
--   failing   The first message of every stream waits for a retry, in all three queues.
--   hot       One stream has a quarter of each queue behind one failed message, and a quarter of the dead letters.
--   drained   Like failing, but the statistics are from before the outage, when the queues were nearly empty.
--   empty     Like drained, but they had no rows at all. Only the tests use this, because the service's own functions
--             then scan the outbox for each message.

\ir data.sql

SELECT shape = 'hot' AS is_hot, shape IN ('drained', 'empty') AS is_drained, shape = 'empty' AS is_empty
FROM current_setting('bench.shape') AS shape \gset
\set hot_stream '019b0000-0000-7000-8000-000000000001'

DELETE FROM whizbang_operator.policy;

-- The last bytes of the ids are random, so they pick the shares.
UPDATE wh_outbox
SET status = 1, attempts = 0, error = NULL, failure_reason = 99, scheduled_for = NULL, instance_id = NULL, lease_expiry = NULL
WHERE attempts > 0 OR instance_id IS NOT NULL;
\if :is_hot
UPDATE wh_outbox SET stream_id = :'hot_stream', partition_number = compute_partition(:'hot_stream')
WHERE get_byte(uuid_send(message_id), 15) < 64;
UPDATE wh_dead_letters SET stream_id = :'hot_stream' WHERE get_byte(uuid_send(source_id), 15) < 64;
\endif

-- The inbox has half as many rows as the outbox, with ids that sort at random.
WITH received AS (
    INSERT INTO wh_inbox (message_id, handler_name, message_type, event_data, metadata, scope, stream_id, is_event, received_at,
                          source_service_id)
    SELECT pg_temp.id_at('2026-01-01+00', message_id::text), 'OrderHandler', message_type, event_data, metadata, scope, stream_id,
           true, now() - (now() - created_at) / 10, md5('billing')::uuid
    FROM wh_outbox
    WHERE get_byte(uuid_send(message_id), 14) < 128
    RETURNING message_id, stream_id, received_at
)
INSERT INTO wh_inbox_state (message_id, stream_id, received_at, is_event, partition_number)
SELECT *, true, compute_partition(stream_id) FROM received;

-- The dead outbox messages and a fifth of the waiting ones are stored events. The waiting ones have a projection item.
INSERT INTO wh_event_store (event_id, stream_id, aggregate_id, aggregate_type, event_type, version, commit_sequence, created_at)
SELECT id, stream_id, stream_id, 'Order', pg_temp.stored_type(1), row_number() OVER (PARTITION BY stream_id ORDER BY at),
       row_number() OVER (ORDER BY at), at
FROM (
    SELECT message_id, stream_id, created_at FROM wh_outbox WHERE get_byte(uuid_send(message_id), 13) < 51
    UNION ALL
    SELECT source_id, stream_id, dead_lettered_at FROM wh_dead_letters WHERE source_table = 'wh_outbox' AND recovery_status < 3
) AS event (id, stream_id, at);
INSERT INTO wh_event_body (event_id, event_data, metadata) SELECT event_id, '{}', '{}' FROM wh_event_store;
INSERT INTO wh_perspective_events (event_work_id, stream_id, perspective_name, event_id, partition_number, status, created_at)
SELECT md5(message_id::text)::uuid, stream_id, 'Shop.Orders.OrderSummary', message_id, partition_number, 1, created_at
FROM wh_outbox
WHERE get_byte(uuid_send(message_id), 13) < 51;

SELECT format($$
    ALTER TABLE %1$s SET (autovacuum_enabled = off);
    ANALYZE %1$s;
    UPDATE %1$s
    SET attempts = 6, status = 32769, failure_reason = 2, error = pg_temp.publish_error(1), scheduled_for = now() + interval '5 minutes'
    WHERE %2$s IN (SELECT DISTINCT ON (stream_id) %2$s FROM %1$s WHERE NOT %4$L OR stream_id = %5$L ORDER BY stream_id, %3$s)
$$, name, key, place, :'is_hot', :'hot_stream')
FROM (VALUES ('wh_outbox', 'message_id', 'created_at'), ('wh_inbox_state', 'message_id', 'received_at'),
             ('wh_perspective_events', 'event_work_id', 'event_id')) AS queue (name, key, place) \gexec
VACUUM ANALYZE wh_outbox, wh_inbox, wh_inbox_state, wh_perspective_events, wh_dead_letters, wh_event_store, wh_event_body;

-- The last ANALYZE saw many pages, and only the healthy rows of three streams.
SELECT format($$
    CREATE TEMP TABLE later AS WITH gone AS (
        DELETE FROM %1$s WHERE attempts > 0 OR stream_id NOT IN (SELECT DISTINCT stream_id FROM %1$s ORDER BY 1 LIMIT 3) RETURNING *
    ) TABLE gone;
    ANALYZE %1$s;
    INSERT INTO %1$s TABLE later;
    DROP TABLE later
$$, name)
FROM unnest('{wh_outbox,wh_inbox_state,wh_perspective_events}'::text[]) AS name
WHERE :'is_drained' \gexec

-- The tests count reads, and when a scan stops reading the index entries of those deleted rows depends on timing.
\if :is_empty
VACUUM (INDEX_CLEANUP ON) wh_outbox;
\endif
-- So does how many pages that VACUUM can mark as visible, which decides whether the planner prefers a covering index.
UPDATE pg_class SET reltuples = 0, relallvisible = relpages
WHERE :'is_empty' AND oid IN (
    SELECT unnest(ARRAY[indrelid, indexrelid]) FROM pg_index
    WHERE indrelid = ANY ('{wh_outbox,wh_inbox,wh_inbox_state,wh_perspective_events}'::regclass[])
);
