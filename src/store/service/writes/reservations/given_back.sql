-- Images that restore reserved dead letters, keeping any notes added since. Skips those with a later decision, such as
-- an indefinite hold.
WITH given AS MATERIALIZED (
    SELECT d.dead_letter_id AS id, (was.reserved - 'notes_since') || CASE
        WHEN d.operator_notes = was.reserved ->> 'notes_since' THEN '{}'
        ELSE jsonb_build_object(
            'operator_actor', d.operator_actor,
            'operator_notes', concat_ws(E'\n', was.reserved ->> 'operator_notes',
                substr(d.operator_notes, length(was.reserved ->> 'notes_since') + 2)))
    END AS image
    FROM unnest($dead_letters::uuid[], $saved_states::jsonb[]) AS was (id, reserved)
    JOIN wh_dead_letters AS d ON d.dead_letter_id = was.id
    WHERE d.recovered_at IS NULL AND is_held_indefinitely(d)
      AND (d.operator_notes = was.reserved ->> 'notes_since'
          OR starts_with(d.operator_notes COLLATE "default", was.reserved ->> 'notes_since') AND NOT EXISTS (
              SELECT FROM whizbang_operator.items AS i
              JOIN whizbang_operator.operations AS o ON o.operation_id = i.operation_id
              WHERE i.dead_letter_id = d.dead_letter_id AND i.result = 'done' AND o.action = 'hold'
                AND starts_with(i.before ->> 'operator_notes', was.reserved ->> 'notes_since')
          ))
)
