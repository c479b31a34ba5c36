-- needs: wh_outbox, wh_inbox
-- Which searches are not cheap.
SELECT pg_relation_size('wh_outbox') > 2000 * current_setting('block_size')::bigint AS outbox,
       pg_relation_size('wh_inbox') > 2000 * current_setting('block_size')::bigint AS inbox
