-- The rows that an operation's items changed. "handed_over": the service was asked to put the message back. "renewed":
-- the row got a new received_at. "stateless": the inbox row had no state row. "superseded": the dead letters given up
-- with it.
SELECT i.ordinal, i.message_id, row_id_of(i) AS row_id, i.dead_letter_id,
       was_handed_over(i) AS handed_over,
       coalesce(i.after ? 'received_at', false) AS renewed,
       coalesce(i.source_table = 'inbox' AND i.before ? 'handler_name' AND NOT i.before ? 'attempts', false) AS stateless,
       ARRAY(
           SELECT (image.was ->> 'dead_letter_id')::uuid
           FROM jsonb_array_elements(CASE WHEN jsonb_typeof(i.after -> 'superseded') = 'array' THEN i.after -> 'superseded' END) AS image (was)
       ) AS superseded,
       i.after -> 'progress' AS progress
FROM unnest($ordinals::int[]) AS item (ordinal)
CROSS JOIN LATERAL item_at($operation, item.ordinal) AS i
