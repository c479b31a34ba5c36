-- Exports complete dead letters as JSON lines, oldest first. Returns as many as fit, and at least one.
SELECT p.id, p.line
FROM (
    SELECT l.*, sum(octet_length(l.line)) OVER (ORDER BY l.id ROWS UNBOUNDED PRECEDING) - octet_length(l.line) AS before
    FROM (
        SELECT d.dead_letter_id AS id, row_to_json(d)::text AS line
        FROM passing AS d
        WHERE ($after_id::uuid IS NULL OR d.dead_letter_id > $after_id)
          AND ($only_ids::uuid[] IS NULL OR d.dead_letter_id = ANY ($only_ids))
        ORDER BY d.dead_letter_id
        LIMIT $limit
    ) AS l
) AS p
WHERE p.before < $max_bytes
ORDER BY p.id
