-- needs: wh_dead_letters
-- The messages for evidence.sql: dead letters.
-- $1 their ids
WITH message AS (
    SELECT d.*
    FROM unnest($1::uuid[]) AS asked (id)
    CROSS JOIN LATERAL (SELECT * FROM wh_dead_letters AS d WHERE d.dead_letter_id = asked.id OFFSET 0) AS d
)
