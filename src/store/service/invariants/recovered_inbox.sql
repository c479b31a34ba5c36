-- needs: wh_dead_letters, wh_inbox, wh_event_store
-- Recovered dead letters of the inbox whose row is gone, died not again, left no event, and is of a type that nobody handles:
-- the service deletes such rows (facts §6.11). Recovered less than 5 minutes ago it may still be on its way.
-- $1 limit  $2 types that are handled
SELECT d.source_id::text AS key,
       jsonb_build_object(
           'dead_letter_id', d.dead_letter_id, 'message_type', d.message_type, 'recovered_at', d.recovered_at,
           'why', 'gone from the inbox, and nobody handles its type'
       ) AS details,
       d.source_id AS message_id, d.recovered_at
FROM wh_dead_letters AS d
WHERE d.recovered_at < now() - interval '5 minutes' AND d.source_table IN ('wh_inbox', 'broker')
  AND d.message_type <> ALL ($2)
  AND NOT EXISTS (SELECT FROM wh_inbox AS w WHERE w.message_id = d.source_id)
  AND NOT EXISTS (SELECT FROM wh_event_store AS e WHERE e.event_id = d.source_id)
  AND NOT EXISTS (
      SELECT FROM wh_dead_letters AS later
      WHERE later.source_id = d.source_id AND later.dead_letter_id <> d.dead_letter_id
        AND later.dead_lettered_at >= d.dead_lettered_at)
LIMIT $1
