-- tables: wh_outbox, wh_inbox, wh_inbox_state, wh_perspective_events, wh_dead_letters
-- Deletes rows and returns their keys. An inbox row's state row is deleted with it (facts §1.3).
-- $1 keys
DELETE FROM {table} AS w WHERE w.{key} = ANY ($1) RETURNING w.{key} AS id
