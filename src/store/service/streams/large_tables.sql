-- needs: wh_outbox, wh_inbox
-- Checks which tables are too large to scan cheaply.
SELECT pg_relation_size('wh_outbox') > 2000 * current_setting('block_size')::bigint AS outbox,
       pg_relation_size('wh_inbox') > 2000 * current_setting('block_size')::bigint AS inbox
