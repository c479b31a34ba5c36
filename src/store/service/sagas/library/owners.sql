-- The sagas that streams belong to, directly or through an item. It uses only primary keys.
SELECT owned.stream_id, s.id::text AS saga_id, coalesce(s.name, '') AS name, s.state
FROM (
    SELECT stream_id, stream_id AS saga_id FROM unnest($streams::uuid[]) AS stream_id
    UNION ALL
    SELECT i.id, try_uuid(i.saga_id) FROM item AS i
    WHERE i.has_stream AND i.id = ANY ($streams)
) AS owned
JOIN saga AS s ON s.id = owned.saga_id
