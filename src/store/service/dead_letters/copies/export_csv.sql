-- Exports complete dead letters as text fields, oldest first. Returns as many as fit, and at least one. The
-- $array_columns are written in the server's notation instead of JSON.
SELECT p.id, p.fields
FROM (
    SELECT l.*, sum(l.bytes) OVER (ORDER BY l.id ROWS UNBOUNDED PRECEDING) - l.bytes AS before
    FROM (
        SELECT d.dead_letter_id AS id, f.fields, f.bytes
        FROM passing AS d
        CROSS JOIN LATERAL (
            SELECT array_agg(CASE WHEN t.key = ANY ($array_columns::text[]) AND t.value IS NOT NULL
                                  THEN ARRAY(SELECT json_array_elements_text(t.value::json))::text
                                  ELSE t.value END ORDER BY t.ordinal) AS fields,
                   sum(octet_length(t.value)) AS bytes
            FROM json_each_text(row_to_json(d)) WITH ORDINALITY AS t (key, value, ordinal)
        ) AS f
        WHERE ($after_id::uuid IS NULL OR d.dead_letter_id > $after_id)
          AND ($only_ids::uuid[] IS NULL OR d.dead_letter_id = ANY ($only_ids))
        ORDER BY d.dead_letter_id
        LIMIT $limit
    ) AS l
) AS p
WHERE p.before < $max_bytes
ORDER BY p.id
