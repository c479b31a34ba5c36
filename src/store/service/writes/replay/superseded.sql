-- needs: wh_dead_letters
-- Images of dead letters. Bodies are omitted because giving up does not change them.
-- $1 dead letters
SELECT d.dead_letter_id AS id, to_jsonb(d) - 'envelope' - 'metadata' AS image
FROM wh_dead_letters AS d
WHERE d.dead_letter_id = ANY ($1)
