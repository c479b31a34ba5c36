-- needs: wh_dead_letters
-- Finds which of these dead letters belong to a schedule. The caller checks their metadata for an at-most-once
-- guarantee.
-- $1 ids
SELECT d.dead_letter_id AS id, jsonb_build_array(d.metadata, d.envelope -> 'metadata') AS metadata
FROM wh_dead_letters AS d
WHERE d.dead_letter_id = ANY ($1) AND concat(d.metadata, d.envelope -> 'metadata') ILIKE '%scheduleid%'
