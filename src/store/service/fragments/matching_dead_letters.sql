-- Follows passing.sql, and defines `matching`: the dead letters that a filter selects for a change. "no_op" is the
-- first of $no_op_states (domain/no_op.rs) that a dead letter is in, which leaves the change nothing to do. Otherwise,
-- "spared_kind" is set if someone has postponed it in one of the ways of $spared_kinds.
--
-- With $one_per_message, the newest unrecovered dead letter stands for its message, or else the newest.
, matching AS NOT MATERIALIZED (
    SELECT DISTINCT ON (CASE WHEN $one_per_message::boolean THEN d.source_id ELSE d.dead_letter_id END, d.source_table)
           d.*,
           letter_emission_columns(d),
           sent_stream_of(d) AS sent_stream_id,
           state.no_op, spared.kind AS spared_kind, spared.actor AS spared_actor, spared.is_own AS is_spared_own
    FROM passing AS d
    LEFT JOIN LATERAL (
        SELECT * FROM letter_postponement_of(d) AS found
        WHERE $spared_kinds::text[] IS NOT NULL OR 'held-by-operator' = ANY ($no_op_states::text[])
    ) AS postponed ON true
    CROSS JOIN LATERAL (
        SELECT CASE
            WHEN is_recovered(d) THEN CASE WHEN 'recovered' = ANY ($no_op_states) THEN 'recovered' END
            WHEN 'replaced' = ANY ($no_op_states) AND is_replaced(d) THEN 'replaced'
            WHEN 'requeued' = ANY ($no_op_states) AND is_back_in_queue(d) AND waits_in_work_table(d) THEN 'requeued'
            WHEN 'requeued' = ANY ($no_op_states) AND is_detached(d) THEN 'requeued'
            WHEN 'handed-over' = ANY ($no_op_states) AND recovery_follows_message() AND is_received(d) AND has_recovery_status(d, 'pending')
                 AND has_disposition(d, 'retry-now') AND d.recovery_attempts = 0 AND (d.next_recovery_at > now()) IS NOT TRUE
                 AND d.dead_letter_id <> ALL ($taken_back::uuid[]) THEN 'handed-over'
            WHEN 'edited' = ANY ($no_op_states) AND edited_copy_of(d) IS NOT NULL THEN 'edited'
            WHEN 'given-up' = ANY ($no_op_states) AND is_given_up(d) THEN 'given-up'
            WHEN 'given-up-by-operator' = ANY ($no_op_states) AND has_recovery_status(d, 'given-up')
                 AND has_disposition(d, 'mark-permanently-failed') THEN 'given-up-by-operator'
            WHEN 'given-up-by-service' = ANY ($no_op_states) AND has_recovery_status(d, 'given-up')
                 AND NOT has_disposition(d, 'mark-permanently-failed') THEN 'given-up-by-service'
            WHEN 'held-by-operator' = ANY ($no_op_states) AND has_own_postponement(d, postponed, 'held') AND NOT lacks_hold_mark(d)
                THEN 'held-by-operator'
            WHEN 'not-held' = ANY ($no_op_states) AND awaits_service(d) THEN 'not-held'
        END
        OFFSET 0
    ) AS state (no_op)
    LEFT JOIN LATERAL spared_postponement_of(d, postponed, state.no_op IS NULL) AS spared ON true
    CROSS JOIN LATERAL (
        -- The service holds a dead letter when a newer one of its message arrives (facts §6.32).
        SELECT is_recovered(d)
            OR $one_per_message AND recovery_follows_message() AND is_held_indefinitely(d) AND d.dead_lettered_at < (
                SELECT max(other.dead_lettered_at)
                FROM wh_dead_letters AS other
                WHERE other.source_table = d.source_table AND other.source_id = d.source_id
            )
    ) AS outcome (is_recovered_or_superseded)
    WHERE ($include_recovered OR NOT outcome.is_recovered_or_superseded)
      AND ($sweep_generation::text IS NULL OR is_sweepable(d, $sweep_generation))
    -- Sorting is much faster if the first key is distinctive.
    ORDER BY CASE WHEN $one_per_message::boolean THEN d.source_id ELSE d.dead_letter_id END, d.source_table,
             outcome.is_recovered_or_superseded, d.dead_lettered_at DESC, d.dead_letter_id DESC
)
