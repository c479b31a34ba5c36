-- Finds the dead letters, queued messages and streams whose ids match a pattern. The event store is left out, because
-- it is too large to scan.
SELECT found.id, min(found.kind) AS kind
FROM (
    SELECT k.id, k.kind
    FROM wh_dead_letters AS d
    CROSS JOIN LATERAL (VALUES (d.dead_letter_id, 'dead letter'), (d.source_id, 'message'), (d.stream_id, 'stream')) AS k (id, kind)
    UNION ALL
    SELECT k.id, k.kind FROM outbox_rows AS w CROSS JOIN LATERAL (VALUES (w.message_id, 'message'), (w.stream_id, 'stream')) AS k (id, kind)
    UNION ALL
    SELECT k.id, k.kind FROM inbox_rows AS w CROSS JOIN LATERAL (VALUES (w.message_id, 'message'), (w.stream_id, 'stream')) AS k (id, kind)
    UNION ALL
    SELECT k.id, k.kind
    FROM perspective_rows AS w
    CROSS JOIN LATERAL (VALUES (w.event_work_id, 'message'), (w.stream_id, 'stream')) AS k (id, kind)
) AS found
WHERE found.id::text LIKE ANY ($patterns)
GROUP BY found.id
ORDER BY found.id
LIMIT $limit
