-- needs: wh_dead_letters
-- Finds which ids are streams with dead letters, using the stream index.
-- $1 ids
SELECT named.id, NULL::uuid AS related, NULL::text AS name
FROM unnest($1::uuid[]) AS named (id)
WHERE EXISTS (SELECT FROM wh_dead_letters AS d WHERE d.stream_id = named.id)
