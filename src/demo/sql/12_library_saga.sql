-- A price import that uses the library's own saga package (facts §1.15). Its watchdog's tick died in the outage, so its
-- last item waits until someone replays the tick.

CREATE TABLE wh_per_price_import (
    id uuid PRIMARY KEY, data jsonb NOT NULL, metadata jsonb NOT NULL DEFAULT '{}', scope jsonb NOT NULL DEFAULT '{}',
    created_at timestamptz NOT NULL, updated_at timestamptz NOT NULL, version integer NOT NULL DEFAULT 1
);
CREATE TABLE wh_per_saga_item (LIKE wh_per_price_import INCLUDING ALL);

INSERT INTO wh_per_price_import (id, data, created_at, updated_at)
SELECT id, jsonb_build_object('Id', id, 'SagaName', 'PriceImport', 'Status', 1, 'TotalItems', 40, 'CompletedItems', 35, 'FailedItems', 2), at, at
FROM (SELECT now() - interval '3 hours 10 minutes' AS at) AS started, pg_temp.id_at(at, 'price import') AS id;

INSERT INTO wh_per_saga_item (id, data, created_at, updated_at)
SELECT md5('price list ' || n)::uuid,
       jsonb_strip_nulls(jsonb_build_object(
           'SagaId', s.id, 'SagaName', 'PriceImport', 'ItemIdentifier', 'price-list-' || n, 'AttemptCount', 1,
           'State', CASE WHEN n = 40 THEN 1 WHEN n IN (12, 31) THEN 3 ELSE 2 END,
           'ErrorMessage', CASE WHEN n IN (12, 31) THEN format('Row %s has no currency.', n * 7) END)),
       s.created_at, s.created_at + n * interval '15 seconds'
FROM wh_per_price_import AS s, generate_series(1, 40) AS n;

CREATE TEMP TABLE tick ON COMMIT DROP AS
SELECT s.id AS stream_id, message_id, at, 'Whizbang.Sagas.SagaCompletionWatchdogTickEvent, Whizbang.Sagas' AS type,
       pg_temp.id_at(at + interval '18 minutes', 'death of the tick') AS dead_letter_id, at + interval '18 minutes' AS died_at,
       pg_temp.envelope(message_id, jsonb_build_object('SagaId', s.id, 'SagaName', 'PriceImport'), 'Orders', at, 'shop.orders', s.id, NULL) AS body
FROM wh_per_price_import AS s, LATERAL (SELECT s.created_at + interval '30 minutes' AS at) AS time, pg_temp.id_at(at, 'tick') AS message_id;

INSERT INTO wh_outbox (message_id, destination, message_type, envelope_type, event_data, metadata, stream_id, partition_number, created_at)
SELECT message_id, 'shop.orders', type, pg_temp.envelope_type(type), body, pg_temp.metadata(body), stream_id, compute_partition(stream_id), at
FROM tick;
SELECT pg_temp.die(dead_letter_id, died_at, 'wh_outbox', message_id, 10, 'broker down', '',
                   (SELECT instance_id FROM instance WHERE name = 'a'), pg_temp.generation())
FROM tick;
SELECT mark_dead_letter_holding(dead_letter_id) FROM tick;
