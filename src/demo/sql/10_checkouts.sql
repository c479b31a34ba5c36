-- Five hundred checkouts of the last seventeen hours. Each is a saga: reserve the stock, capture the payment, ship the
-- parcel. Whizbang has no tables for sagas, so these belong to the service. The tables of its participants are here
-- too, to keep the demo in one database.

CREATE TABLE checkouts (
    checkout_id uuid PRIMARY KEY, state text NOT NULL, version integer NOT NULL, total numeric(12, 2) NOT NULL, currency text NOT NULL,
    started_at timestamptz NOT NULL, updated_at timestamptz NOT NULL);
CREATE TABLE checkout_steps (
    checkout_id uuid NOT NULL, step text NOT NULL, done boolean NOT NULL, at timestamptz NOT NULL, PRIMARY KEY (checkout_id, at, step));
CREATE TABLE stock_holds (
    checkout_id uuid PRIMARY KEY, units integer NOT NULL, reserved_at timestamptz NOT NULL, released_at timestamptz);
CREATE TABLE payments (
    key text PRIMARY KEY, checkout_id uuid NOT NULL, amount numeric(12, 2) NOT NULL, currency text NOT NULL, at timestamptz NOT NULL);
CREATE INDEX ON payments (checkout_id);
CREATE TABLE shipments (checkout_id uuid PRIMARY KEY, parcel text NOT NULL, shipped_at timestamptz NOT NULL);

-- The possible outcomes of a checkout: its state, its log (a minus means not done, or undone), and the participants'
-- units on hold, captures and parcels.
CREATE TEMP TABLE course ON COMMIT DROP AS
SELECT * FROM (VALUES
    ('done',                'COMPLETED',           '{RESERVED,PAID,SHIPPED}'::text[], 2, 1, 1),
    ('declined',            'FAILED',              '{RESERVED,-PAID,-RESERVED}', 0, 0, 0),
    ('being undone',        'COMPENSATING',        '{RESERVED,-PAID}', 2, 0, 0),
    ('payment throttled',   'PAYING',              '{RESERVED}', 1, 0, 0),
    ('payment dead',        'PAYING',              '{RESERVED}', 1, 0, 0),
    ('answer unreadable',   'PAYING',              '{RESERVED}', 3, 1, 0),
    ('answer lost',         'PAYING',              '{RESERVED}', 1, 1, 0),
    ('last answer lost',    'SHIPPING',            '{RESERVED,PAID}', 1, 1, 1),
    ('forgotten',           'RESERVING',           '{}', 0, 0, 0),
    ('refund dead',         'COMPENSATION_FAILED', '{RESERVED,PAID,-SHIPPED,-RESERVED}', 0, 1, 0),
    ('two drivers',         'COMPLETED',           '{RESERVED,PAID,SHIPPED}', 2, 1, 1),
    ('shipped unpaid',      'COMPLETED',           '{RESERVED,SHIPPED}', 1, 0, 1),
    ('captured twice',      'COMPLETED',           '{RESERVED,PAID,SHIPPED}', 1, 2, 1),
    ('released, yet held',  'FAILED',              '{RESERVED,-PAID,-RESERVED}', 2, 0, 0))
    AS c (course, state, log, units, captures, parcels);

-- Most succeed within minutes, and one in eleven is declined. The unlucky ones are listed with their start and
-- duration.
CREATE TEMP TABLE checkout ON COMMIT DROP AS
SELECT n, c.*, pg_temp.id_at(started_at, 'checkout ' || n) AS checkout_id, started_at, span,
       round((990 + pg_temp.pick('total' || n, 24000)) / 100.0, 2) AS total, CASE WHEN n % 3 = 0 THEN 'USD' ELSE 'EUR' END AS currency
FROM generate_series(1, 500) AS n
LEFT JOIN (VALUES (5, 'being undone', interval '6 minutes', interval '5 minutes'),
                  (8, 'payment throttled', '11 minutes', '9 minutes'), (9, 'payment throttled', '14 minutes', '10 minutes'),
                  (24, 'payment throttled', '47 minutes', '44 minutes'),
                  (31, 'payment dead', '63 minutes', '2 minutes'), (33, 'payment dead', '67 minutes', '1 minute'),
                  (36, 'payment dead', '72 minutes', '3 minutes'),
                  (75, 'answer unreadable', '151 minutes', '1 minute'), (110, 'answer unreadable', '220 minutes', '2 minutes'),
                  (90, 'answer lost', '181 minutes', '2 minutes'), (97, 'answer lost', '195 minutes', '1 minute'),
                  (62, 'last answer lost', '125 minutes', '4 minutes'),
                  (341, 'forgotten', '682 minutes', '0 minutes'), (342, 'forgotten', '684 minutes', '0 minutes'),
                  (58, 'refund dead', '116 minutes', '6 minutes'), (151, 'refund dead', '302 minutes', '7 minutes'),
                  (49, 'two drivers', '98 minutes', '5 minutes'), (140, 'shipped unpaid', '104 minutes', '4 minutes'),
                  (203, 'captured twice', '110 minutes', '3 minutes'),
                  (177, 'released, yet held', '354 minutes', '3 minutes'), (260, 'released, yet held', '520 minutes', '2 minutes'))
    AS luck (n, course, ago, moved) USING (n)
JOIN course AS c ON c.course = coalesce(luck.course, CASE WHEN n % 11 = 4 THEN 'declined' ELSE 'done' END),
     LATERAL (SELECT now() - coalesce(ago, n * interval '2 minutes' + pg_temp.pick('start' || n, 60) * interval '1 second') AS started_at,
                     coalesce(moved, (70 + pg_temp.pick('span' || n, 400) + CASE WHEN n % 17 = 0 THEN 700 ELSE 0 END) * interval '1 second')
                         AS span) AS time;

-- The log so far. The newest checkouts are still running.
CREATE TEMP TABLE checkout_log ON COMMIT DROP AS
SELECT c.n, c.checkout_id, ordinal, ltrim(entry, '-') AS step, entry NOT LIKE '-%' AS done, at
FROM checkout AS c, unnest(log) WITH ORDINALITY AS l (entry, ordinal),
     LATERAL (SELECT started_at + span * (ordinal / (cardinality(log) + 0.2)) AS at) AS time
WHERE at < now();
CREATE INDEX ON checkout_log (n);

INSERT INTO checkout_steps SELECT checkout_id, step, done, at FROM checkout_log;
INSERT INTO checkouts
SELECT checkout_id, CASE WHEN started_at + span < now() THEN state ELSE (ARRAY['RESERVING', 'PAYING', 'SHIPPING', 'SHIPPING'])[1 + steps] END,
       1 + steps + (started_at + span < now())::integer, total, currency, started_at,
       CASE WHEN started_at + span < now() THEN started_at + span ELSE coalesce(last, started_at) END
FROM checkout AS c, LATERAL (SELECT count(*)::integer AS steps, max(at) AS last FROM checkout_log AS l WHERE l.n = c.n) AS so_far;

-- If a reply was lost, the participants know more than the saga's log.
INSERT INTO stock_holds
SELECT c.checkout_id, units, reserved.at, (SELECT at FROM checkout_log AS l WHERE l.n = c.n AND step = 'RESERVED' AND NOT done)
FROM checkout AS c JOIN checkout_log AS reserved ON reserved.n = c.n AND reserved.step = 'RESERVED' AND reserved.done;
INSERT INTO payments
SELECT format('capture-%s-%s', left(md5(checkout_id::text), 10), k), checkout_id, total, currency, started_at + span * (0.6 + k / 20.0)
FROM checkout, generate_series(1, captures) AS k WHERE started_at + span * (0.6 + k / 20.0) < now();
INSERT INTO shipments
SELECT checkout_id, 'DE' || 70000000 + pg_temp.pick('parcel' || n, 9999999), started_at + span * 0.93
FROM checkout WHERE parcels > 0 AND started_at + span * 0.93 < now();
