-- needs: function move_to_dead_letters
-- Moves work rows to the dead letters with the service's function. A row's error is passed only where the function does
-- not add it by itself, because it would otherwise be stored twice (facts §3.1 and §6.28).
-- $1 ids  $2 their new dead letter ids  $3 failure reasons  $4 generation  $5 source table  $6 its name in `work`
-- $7 pass the row's error
SELECT m.id, move_to_dead_letters(
    m.dead_letter_id, $5, m.id, m.reason,
    CASE WHEN $7 THEN (SELECT w.error FROM work AS w WHERE w.name = $6 AND w.id = m.id) END, NULL, $4) AS moved
FROM unnest($1::uuid[], $2::uuid[], $3::int[]) AS m (id, dead_letter_id, reason)
