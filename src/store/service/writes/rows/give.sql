-- tables: wh_outbox, wh_inbox, wh_inbox_state, wh_perspective_events, wh_dead_letters, wh_message_deduplication
-- Gives rows the values of their images; what an image does not have stays as it is. Gives the keys of those that are there.
-- Follows a file that defines these images as "given", and says `then: service/writes/rows/give.sql`.
UPDATE {table} AS w SET {changes}
FROM given
CROSS JOIN LATERAL jsonb_populate_record(NULL::{table}, given.image) AS new
WHERE w.{key} = given.id
RETURNING given.id
