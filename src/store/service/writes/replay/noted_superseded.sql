-- Adds a note to dead letters that a replay gave up, in the same form as decided.sql.
WITH given AS MATERIALIZED (
    SELECT d.dead_letter_id AS id, jsonb_build_object(
        'operator_disposition', disposition_code('mark-permanently-failed'),
        'operator_actor', o.actor,
        'operator_notes', append_note(d, o.actor,
            'give-up: superseded by the replay of ' || item.replayed || ': ' || o.reason
            || coalesce(' [' || o.ticket || ']', ''))
    ) AS image
    FROM unnest($dead_letters::uuid[], $replayed_instead::uuid[]) AS item (id, replayed)
    JOIN wh_dead_letters AS d ON d.dead_letter_id = item.id
    JOIN whizbang_operator.operations AS o ON o.operation_id = $operation
    WHERE has_recovery_status(d, 'given-up') AND d.recovered_at IS NULL
)
