-- needs: wh_dead_letters, function compute_dead_letter_fingerprint, whizbang_operator
-- then: service/writes/rows/give.sql on wh_dead_letters
-- Images that give new dead letters the error text of their work row, with a matching fingerprint.
-- $1 operation  $2 dead letters
WITH given AS MATERIALIZED (
    SELECT d.dead_letter_id AS id, jsonb_build_object(
        'error_text', error.text,
        'error_fingerprint', print.of,
        'error_fingerprint_version', CASE WHEN print.of IS NOT NULL THEN current_dead_letter_fingerprint_version() END
    ) AS image
    FROM wh_dead_letters AS d
    JOIN whizbang_operator.items AS i ON i.operation_id = $1 AND i.message_id = d.source_id
    CROSS JOIN LATERAL (SELECT i.before ->> 'error' AS text) AS error
    CROSS JOIN LATERAL (SELECT compute_dead_letter_fingerprint(error.text) AS of) AS print
    WHERE d.dead_letter_id = ANY ($2)
)
