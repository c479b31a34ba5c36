-- A price import that uses the library's own saga package (facts §1.15). Its watchdog's tick was lost, so its last item
-- waits indefinitely.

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
