-- needs: wh_dead_letters
-- The events of the collective items among these dead letters.
-- $1 dead letters
SELECT d.dead_letter_id, (d.envelope ->> 'event_id')::uuid
FROM wh_dead_letters AS d
WHERE d.dead_letter_id = ANY ($1) AND d.source_table = 'wh_perspective_events' AND d.perspective_name = '__collective__'
  AND d.envelope ? 'event_id'
