-- needs: wh_dead_letters
-- The text at a path in the metadata of dead letters. Those without one are omitted.
-- $1 dead letters  $2 path, outermost key first
SELECT found.dead_letter_id, found.text
  FROM (SELECT d.dead_letter_id, coalesce(d.metadata #>> $2, d.envelope -> 'metadata' #>> $2) AS text
          FROM wh_dead_letters AS d
         WHERE d.dead_letter_id = ANY ($1)) AS found
 WHERE found.text IS NOT NULL
