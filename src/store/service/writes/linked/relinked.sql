-- Images that restore dead letters settled by a newer one, unless an operator has made a decision on them since.
WITH given AS MATERIALIZED (
    SELECT d.dead_letter_id AS id, image.was AS image
    FROM unnest($images::jsonb[]) AS image (was)
    JOIN wh_dead_letters AS d ON d.dead_letter_id = (image.was ->> 'dead_letter_id')::uuid
    WHERE is_held_indefinitely(d) AND d.recovered_at IS NULL
)
