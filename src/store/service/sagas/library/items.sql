-- The first items of a saga in each state, with the number of items in that state. Those that have been in their state
-- the longest come first. Failed hooks are listed like items.
-- $1 saga  $2 limit for each state
SELECT found.*
FROM (
    SELECT i.id AS stream_id, left(i.identifier, 200) AS identifier, coalesce(i.state, 'unknown') AS state,
           i.updated_at AS since, left(i.error, 2000) AS error,
           count(*) OVER (PARTITION BY i.state) AS in_state,
           row_number() OVER (PARTITION BY i.state ORDER BY i.updated_at, i.id, i.identifier) AS place
    FROM (
        SELECT i.id, i.data ->> 'ItemIdentifier' AS identifier, i.state, i.updated_at, i.data ->> 'ErrorMessage' AS error
        FROM item AS i WHERE i.saga_id = $1
        UNION ALL
        SELECT h.id, h.name, 'hook-failed', h.updated_at, h.error FROM failed_hook AS h WHERE h.id::text = $1
    ) AS i
) AS found
WHERE found.place <= $2
ORDER BY found.state, found.place
