-- Exports complete dead letters as text fields, oldest first. Returns as many as fit, and at least one.
-- $18 after this id  $19 limit  $20 bytes of texts  $21 only these dead letters
SELECT p.id, p.fields
FROM (
    SELECT l.*, sum(l.bytes) OVER (ORDER BY l.id ROWS UNBOUNDED PRECEDING) - l.bytes AS before
    FROM (
        SELECT d.dead_letter_id AS id, f.fields, f.bytes
        FROM passing AS d
        CROSS JOIN LATERAL (
            SELECT array_agg(t.value ORDER BY t.ordinal) AS fields, sum(octet_length(t.value)) AS bytes
            FROM json_each_text(row_to_json(d)) WITH ORDINALITY AS t (key, value, ordinal)
        ) AS f
        WHERE ($18::uuid IS NULL OR d.dead_letter_id > $18)
          AND ($21::uuid[] IS NULL OR d.dead_letter_id = ANY ($21))
        ORDER BY d.dead_letter_id
        LIMIT $19
    ) AS l
) AS p
WHERE p.before < $20
ORDER BY p.id
