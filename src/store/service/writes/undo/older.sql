-- Images that restore the older dead letters to which a decision also applied, unless they have changed since.
WITH given AS MATERIALIZED (
    SELECT d.dead_letter_id AS id, older.before AS image
    FROM unnest($ordinals::int[]) AS item (ordinal)
    CROSS JOIN LATERAL item_at($operation, item.ordinal) AS i
    CROSS JOIN LATERAL jsonb_to_recordset(i.after -> 'older') AS older (dead_letter_id uuid, before jsonb, "left" jsonb)
    JOIN wh_dead_letters AS d ON d.dead_letter_id = older.dead_letter_id
    WHERE jsonb_populate_record(d, older."left") *= d
)
