-- Images that append a line to the notes of dead letters.
WITH given AS MATERIALIZED (
    SELECT d.dead_letter_id AS id, jsonb_build_object(
        'operator_actor', $actor::text,
        'operator_notes', coalesce(d.operator_notes || E'\n', '')
            || to_char(now() AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') || ' ' || $actor || ': ' || $note::text
    ) AS image
    FROM wh_dead_letters AS d
    WHERE d.dead_letter_id = ANY ($ids)
)
