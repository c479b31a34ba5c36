-- Exports complete dead letters as JSON lines, oldest first. Returns as many as fit, and at least one.
-- $18 after this id  $19 limit  $20 bytes of lines  $21 only these dead letters
SELECT p.id, p.line
FROM (
    SELECT l.*, sum(octet_length(l.line)) OVER (ORDER BY l.id ROWS UNBOUNDED PRECEDING) - octet_length(l.line) AS before
    FROM (
        SELECT d.dead_letter_id AS id, row_to_json(d)::text AS line
        FROM passing AS d
        WHERE ($18::uuid IS NULL OR d.dead_letter_id > $18)
          AND ($21::uuid[] IS NULL OR d.dead_letter_id = ANY ($21))
        ORDER BY d.dead_letter_id
        LIMIT $19
    ) AS l
) AS p
WHERE p.before < $20
ORDER BY p.id
