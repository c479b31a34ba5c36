-- Whether the inbox row `t` is an event that the service has yet to store, or that its stream refused (facts §4). A
-- refused row is finished and has the failed bit.
(t.is_event AND t.stream_id IS NOT NULL
 AND CASE WHEN t.processed_at IS NULL THEN t.chain_emitted_at IS NULL ELSE has_failed(t) END
 AND (SELECT true FROM wh_event_store AS stored WHERE stored.event_id = t.message_id) IS NULL)
