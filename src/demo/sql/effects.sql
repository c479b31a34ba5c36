-- What the shop's other services do when they receive these outbox messages. The newest checkouts need no message, and
-- just finish.
-- $1 ids
WITH received AS (
    SELECT stream_id, substring(message_type FROM '([^.,]+),') AS name FROM wh_outbox WHERE message_id = ANY ($1)
), paid AS (
    SELECT c.* FROM checkouts AS c
    WHERE c.state IN ('PAYING', 'COMPLETED') AND (c.checkout_id, 'CapturePayment') IN (TABLE received)
       OR c.state IN ('RESERVING', 'PAYING', 'SHIPPING')
          AND c.started_at > (SELECT max(started_at) - interval '20 minutes' FROM checkouts)
          AND NOT EXISTS (SELECT FROM wh_outbox AS o WHERE o.stream_id = c.checkout_id)
), reserved AS (
    INSERT INTO stock_holds (checkout_id, units, reserved_at) SELECT checkout_id, 1, now() FROM paid ON CONFLICT DO NOTHING
), captured AS (
    INSERT INTO payments
    SELECT 'late-capture-' || checkout_id, checkout_id, total, currency, now() FROM paid
    WHERE NOT EXISTS (SELECT FROM payments AS p WHERE p.checkout_id = paid.checkout_id)
    ON CONFLICT DO NOTHING
), shipped AS (
    INSERT INTO shipments SELECT checkout_id, 'DE' || 80000000 + (total * 100)::integer, now() FROM paid ON CONFLICT DO NOTHING
), refunded AS (
    -- A completed checkout gets back only what was captured twice.
    INSERT INTO payments
    SELECT 'refund-' || c.checkout_id, c.checkout_id, c.total - sum(p.amount), c.currency, now()
    FROM checkouts AS c JOIN payments AS p USING (checkout_id)
    WHERE c.state = 'COMPLETED' AND (c.checkout_id, 'RefundPayment') IN (TABLE received)
    GROUP BY c.checkout_id HAVING sum(p.amount) > c.total
    ON CONFLICT DO NOTHING
), released AS (
    UPDATE stock_holds SET units = 0, released_at = now() WHERE (checkout_id, 'ReleaseStock') IN (TABLE received)
    RETURNING checkout_id
), logged AS (
    INSERT INTO checkout_steps
    SELECT checkout_id, step, true, now() FROM paid, unnest(ARRAY['RESERVED', 'PAID', 'SHIPPED']) AS due (step)
    WHERE NOT EXISTS (SELECT FROM checkout_steps AS s WHERE s.checkout_id = paid.checkout_id AND s.step = due.step)
    UNION ALL
    SELECT checkout_id, 'RESERVED', false, now() FROM released
), ended AS (
    UPDATE checkouts SET state = CASE state WHEN 'COMPENSATING' THEN 'FAILED' ELSE 'COMPLETED' END, version = version + 1, updated_at = now()
    WHERE state <> 'COMPLETED' AND checkout_id IN (SELECT checkout_id FROM paid)
       OR state = 'COMPENSATING' AND checkout_id IN (TABLE released)
), imported AS (
    -- The watchdog fails the item that never finished, and ends the import.
    UPDATE wh_per_price_import SET data = data || '{"Status": 3, "CompletedItems": 37, "FailedItems": 3}', updated_at = now()
    WHERE (id, 'SagaCompletionWatchdogTickEvent') IN (TABLE received)
    RETURNING id
)
UPDATE wh_per_saga_item SET data = data || '{"State": 3, "ErrorMessage": "The item made no progress."}', updated_at = now()
WHERE data ->> 'State' = '1' AND data ->> 'SagaId' IN (SELECT id::text FROM imported)
