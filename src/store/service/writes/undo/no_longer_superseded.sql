-- Images that restore dead letters superseded by a replay, unless they have a later decision or note.
WITH given AS MATERIALIZED (
    SELECT d.dead_letter_id AS id, image.was AS image
    FROM unnest($ordinals::int[]) AS item (ordinal)
    CROSS JOIN LATERAL item_at($operation, item.ordinal) AS i
    CROSS JOIN LATERAL jsonb_array_elements(i.after -> 'superseded') AS image (was)
    CROSS JOIN LATERAL (SELECT length(coalesce(image.was ->> 'operator_notes' || E'\n', '')) AS length) AS notes
    JOIN wh_dead_letters AS d ON d.dead_letter_id = (image.was ->> 'dead_letter_id')::uuid
    WHERE has_recovery_status(d, 'given-up') AND has_disposition(d, 'mark-permanently-failed') AND d.recovered_at IS NULL
      AND left(d.operator_notes, notes.length) = coalesce(image.was ->> 'operator_notes' || E'\n', '')
      AND substr(d.operator_notes COLLATE "default", notes.length + 1)
          LIKE '% give-up: superseded by the replay of ' || i.dead_letter_id || ': %'
      AND substr(d.operator_notes COLLATE "default", notes.length + 1) NOT LIKE E'%\n%'
)
