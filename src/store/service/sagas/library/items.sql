-- The first items of a saga in each state, with the number of items in that state. Those that have been in their state
-- the longest come first. Failed hooks are listed like items.
SELECT found.*
FROM (
    SELECT i.id AS stream_id, left(i.identifier, 200) AS identifier, coalesce(i.state, 'unknown') AS state,
           i.updated_at AS since, left(i.error, 2000) AS error,
           count(*) OVER (PARTITION BY i.state) AS in_state,
           row_number() OVER (PARTITION BY i.state ORDER BY i.updated_at, i.id, i.identifier) AS place
    FROM (
        SELECT i.id, i.data ->> 'ItemIdentifier' AS identifier, i.state, i.updated_at, i.data ->> 'ErrorMessage' AS error
        FROM item AS i WHERE i.saga_id = $saga_id
        UNION ALL
        SELECT h.id, h.name, 'hook-failed', h.updated_at, h.error FROM failed_hook AS h WHERE h.id::text = $saga_id
    ) AS i
) AS found
WHERE found.place <= $max_per_state
ORDER BY found.state, found.place
