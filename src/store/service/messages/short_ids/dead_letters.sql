-- Finds the dead letters, their messages and their streams whose ids match a pattern.
SELECT k.id, min(k.kind) AS kind
FROM wh_dead_letters AS d
CROSS JOIN LATERAL (VALUES (d.dead_letter_id, 'dead letter'), (d.source_id, 'message'), (d.stream_id, 'stream')) AS k (id, kind)
WHERE k.id::text LIKE ANY ($patterns)
GROUP BY k.id
ORDER BY k.id
LIMIT $limit
