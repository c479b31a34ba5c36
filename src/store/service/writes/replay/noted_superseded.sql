-- Adds a note to dead letters that a replay gave up, in the same form as decided.sql.
WITH given AS MATERIALIZED (
    SELECT d.dead_letter_id AS id, jsonb_build_object(
        'operator_disposition', 3,
        'operator_actor', o.actor,
        'operator_notes', coalesce(d.operator_notes || E'\n', '')
            || to_char(now() AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') || ' ' || o.actor
            || ': give-up: superseded by the replay of ' || item.replayed || ': ' || o.reason || coalesce(' [' || o.ticket || ']', '')
    ) AS image
    FROM unnest($dead_letters::uuid[], $replayed_instead::uuid[]) AS item (id, replayed)
    JOIN wh_dead_letters AS d ON d.dead_letter_id = item.id
    JOIN whizbang_operator.operations AS o ON o.operation_id = $operation
    WHERE d.recovery_status = 4 AND d.recovered_at IS NULL
)
