-- Finds recovered inbox dead letters with no work row, no later dead letter, no event and no handler for their type.
-- The service deletes such rows (facts §6.11). Messages recovered in the last 5 minutes may still be in flight.
SELECT d.source_id::text AS key,
       jsonb_build_object(
           'dead_letter_id', d.dead_letter_id, 'message_type', d.message_type, 'recovered_at', d.recovered_at,
           'why', 'gone from the inbox, and nobody handles its type'
       ) AS details,
       d.source_id AS message_id, d.recovered_at
FROM wh_dead_letters AS d
WHERE d.recovered_at < now() - interval '5 minutes' AND is_received(d)
  AND unversioned_type(d.message_type) <> ALL ($handled_types)
  AND NOT EXISTS (SELECT FROM inbox_rows AS w WHERE w.message_id = d.source_id) AND lock_waiter_of(d.source_id) IS NULL
  AND NOT EXISTS (SELECT FROM wh_event_store AS e WHERE e.event_id = d.source_id)
  AND NOT EXISTS (
      SELECT FROM wh_dead_letters AS later
      WHERE later.source_id = d.source_id AND later.dead_letter_id <> d.dead_letter_id
        AND later.dead_lettered_at >= d.dead_lettered_at)
LIMIT $limit
