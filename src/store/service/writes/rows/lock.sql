-- tables: wh_outbox, wh_inbox, wh_perspective_events, wh_dead_letters, wh_message_deduplication
-- Locks rows in the common lock order.
-- $1 keys
SELECT w.{key} AS id FROM {table} AS w WHERE w.{key} = ANY ($1) ORDER BY {order} FOR UPDATE {held}
