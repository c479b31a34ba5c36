-- needs: wh_dead_letters
-- Reads the bodies as text, so they can be shown without being serialized again.
-- $1 dead letters
SELECT d.dead_letter_id AS id, d.envelope::text AS body, d.metadata::text AS metadata, NULL::text AS scope
FROM wh_dead_letters AS d
WHERE d.dead_letter_id = ANY ($1)
