-- needs: wh_collective_apply_progress
-- The progress rows of each event.
-- $1 events
SELECT event.id, (
    SELECT coalesce(jsonb_agg(p ORDER BY p.entry_key), '[]') FROM wh_collective_apply_progress AS p WHERE p.event_id = event.id
)
FROM unnest($1::uuid[]) AS event (id)
