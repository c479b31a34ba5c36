-- tables: wh_outbox, wh_inbox, wh_inbox_state, wh_perspective_events, wh_dead_letters
-- Removes rows; gives the keys of those that were there. The second half of an inbox row goes with the first (facts §1.3).
-- $1 keys
DELETE FROM {table} AS w WHERE w.{key} = ANY ($1) RETURNING w.{key} AS id
