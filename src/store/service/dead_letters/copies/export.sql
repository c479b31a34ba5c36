-- Exports complete dead letters as JSON lines, oldest first. Returns as many as fit, and at least one.
-- $20 after this id  $21 limit  $22 bytes of lines  $23 only these dead letters
SELECT p.id, p.line
FROM (
    SELECT l.*, sum(octet_length(l.line)) OVER (ORDER BY l.id ROWS UNBOUNDED PRECEDING) - octet_length(l.line) AS before
    FROM (
        SELECT d.dead_letter_id AS id, row_to_json(d)::text AS line
        FROM passing AS d
        WHERE ($20::uuid IS NULL OR d.dead_letter_id > $20)
          AND ($23::uuid[] IS NULL OR d.dead_letter_id = ANY ($23))
        ORDER BY d.dead_letter_id
        LIMIT $21
    ) AS l
) AS p
WHERE p.before < $22
ORDER BY p.id
