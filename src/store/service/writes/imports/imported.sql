-- Images of exported dead letters. With $hold, unsettled ones are held, because the table's trigger notifies every
-- instance of the service, which would then recover them.
WITH given AS (
    SELECT r.dead_letter_id AS id, to_jsonb(r) || CASE
        WHEN $hold AND is_unsettled(r)
        THEN jsonb_build_object(
            'recovery_status', status_code('held'), 'operator_disposition', disposition_code('hold-indefinitely'),
            'held_by_operator', true, 'next_recovery_at', NULL, 'operator_actor', $actor::text,
            'operator_notes', append_note(r, $actor, $note::text))
        ELSE '{}'
    END AS image
    FROM unnest($lines::text[]) AS l (line)
    CROSS JOIN LATERAL exported_letter(l.line) AS r
)
