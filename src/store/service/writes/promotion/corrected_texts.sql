-- New dead letters with the errors of their rows. The fingerprint is that of the text with slashes for its backslashes,
-- on which the service's function can fail (facts §18.7).
, given AS MATERIALIZED (
    SELECT d.dead_letter_id AS id, jsonb_build_object(
        'error_text', error.text,
        'error_fingerprint', print.of,
        'error_fingerprint_version', CASE WHEN print.of IS NOT NULL THEN current_dead_letter_fingerprint_version() END
    ) AS image
    FROM promoted AS d
    CROSS JOIN LATERAL (SELECT d.before ->> 'error' AS text) AS error
    CROSS JOIN LATERAL (SELECT compute_dead_letter_fingerprint(translate(error.text, chr(92), '/')) AS of) AS print
)
