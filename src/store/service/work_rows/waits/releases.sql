-- `returned_at` and `freed_at` for many ids at once. Those without a change are left out.
SELECT found.id, max(found.at) FILTER (WHERE found.is_return), max(found.at)
FROM (
    SELECT change.message_id AS id, change.at, returns_messages(change) AS is_return
    FROM releases AS change
    WHERE change.message_id = ANY ($ids::uuid[])
    UNION ALL
    SELECT change.stream_id, change.at, false FROM releases AS change WHERE change.stream_id = ANY ($ids)
) AS found
GROUP BY found.id
