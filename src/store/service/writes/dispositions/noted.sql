-- Images that append a line to the notes of dead letters.
WITH given AS MATERIALIZED (
    SELECT d.dead_letter_id AS id, jsonb_build_object(
        'operator_actor', $actor::text,
        'operator_notes', append_note(d, $actor, $note::text)
    ) AS image
    FROM wh_dead_letters AS d
    WHERE d.dead_letter_id = ANY ($ids)
)
