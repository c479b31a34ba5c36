-- Exports complete dead letters as text fields, oldest first. Returns as many as fit, and at least one.
-- $23 after this id  $24 limit  $25 bytes of texts  $26 only these dead letters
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
        WHERE ($23::uuid IS NULL OR d.dead_letter_id > $23)
          AND ($26::uuid[] IS NULL OR d.dead_letter_id = ANY ($26))
        ORDER BY d.dead_letter_id
        LIMIT $24
    ) AS l
) AS p
WHERE p.before < $25
ORDER BY p.id
