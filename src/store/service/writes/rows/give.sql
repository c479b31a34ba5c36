-- tables: wh_outbox, wh_inbox, wh_inbox_state, wh_perspective_events, wh_dead_letters, wh_message_deduplication
-- Updates rows from their images and returns their keys. Columns missing from an image are unchanged. Follows a file
-- that defines the images as "given" and names this file in its `then:` line.
UPDATE {table} AS w SET {changes}
FROM given
CROSS JOIN LATERAL jsonb_populate_record(NULL::{table}, given.image) AS new
WHERE w.{key} = given.id
RETURNING given.id
