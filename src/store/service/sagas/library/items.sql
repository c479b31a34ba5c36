-- The first items of a saga in each state, with the number of items in that state. Those that have been in their state
-- the longest come first.
-- $1 saga  $2 limit for each state
SELECT found.*
FROM (
    SELECT i.id AS stream_id, left(i.data ->> 'ItemIdentifier', 200) AS identifier, coalesce(i.state, 'unknown') AS state,
           i.updated_at AS since, left(i.data ->> 'ErrorMessage', 2000) AS error,
           count(*) OVER (PARTITION BY i.state) AS in_state,
           row_number() OVER (PARTITION BY i.state ORDER BY i.updated_at, i.id) AS place
    FROM item AS i
    WHERE i.saga_id = $1
) AS found
WHERE found.place <= $2
ORDER BY found.state, found.place
