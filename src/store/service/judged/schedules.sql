-- needs: wh_dead_letters
-- Of these dead letters those that belong to a schedule, with what tells whether they may run once only.
-- $1 ids
SELECT d.dead_letter_id AS id, jsonb_build_array(d.metadata, d.envelope -> 'metadata') AS metadata
FROM wh_dead_letters AS d
WHERE d.dead_letter_id = ANY ($1) AND concat(d.metadata, d.envelope -> 'metadata') ILIKE '%scheduleid%'
