-- needs: wh_dead_letters
-- Images of dead letters without their envelope and metadata. Used for those that a replay gives up, and for the state
-- after a recovery.
-- $1 dead letters
SELECT d.dead_letter_id AS id, to_jsonb(d) - 'envelope' - 'metadata' AS image
FROM wh_dead_letters AS d
WHERE d.dead_letter_id = ANY ($1)
