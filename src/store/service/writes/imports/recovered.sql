-- Images, without bodies, of the inserted dead letters that were exported as recovered.
SELECT to_jsonb(r) - 'envelope' - 'metadata' AS image
FROM unnest($lines::text[]) AS l (line)
CROSS JOIN LATERAL exported_letter(l.line) AS r
WHERE r.dead_letter_id = ANY ($inserted) AND is_recovered(r)
