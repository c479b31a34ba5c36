-- Exports complete dead letters as JSON lines, oldest first. Returns as many as fit, and at least one.
-- $23 after this id  $24 limit  $25 bytes of lines  $26 only these dead letters
SELECT p.id, p.line
FROM (
    SELECT l.*, sum(octet_length(l.line)) OVER (ORDER BY l.id ROWS UNBOUNDED PRECEDING) - octet_length(l.line) AS before
    FROM (
        SELECT d.dead_letter_id AS id, row_to_json(d)::text AS line
        FROM passing AS d
        WHERE ($23::uuid IS NULL OR d.dead_letter_id > $23)
          AND ($26::uuid[] IS NULL OR d.dead_letter_id = ANY ($26))
        ORDER BY d.dead_letter_id
        LIMIT $24
    ) AS l
) AS p
WHERE p.before < $25
ORDER BY p.id
