-- needs: wh_dead_letters
-- The text at a place in the metadata of dead letters, of those that have one.
-- $1 dead letters  $2 keys from the outermost
SELECT found.dead_letter_id, found.text
  FROM (SELECT d.dead_letter_id, coalesce(d.metadata #>> $2, d.envelope -> 'metadata' #>> $2) AS text
          FROM wh_dead_letters AS d
         WHERE d.dead_letter_id = ANY ($1)) AS found
 WHERE found.text IS NOT NULL
