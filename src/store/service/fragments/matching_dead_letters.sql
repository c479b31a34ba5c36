-- Follows passing.sql, and defines `matching`: the dead letters that a filter selects for a change. "no_op" is the
-- first of $no_op_states (domain/no_op.rs) that a dead letter is in, which leaves the change nothing to do.
--
-- With $one_per_message, the newest unrecovered dead letter stands for its message, or else the newest.
, matching AS NOT MATERIALIZED (
    SELECT DISTINCT ON (CASE WHEN $one_per_message::boolean THEN d.source_id ELSE d.dead_letter_id END, d.source_table)
           d.*,
           CASE WHEN is_projection_item(d) THEN d.envelope ->> 'event_id' END AS event_id,
           sent_stream_of(d) AS sent_stream_id,
           CASE
               WHEN is_recovered(d) THEN CASE WHEN 'recovered' = ANY ($no_op_states::text[]) THEN 'recovered' END
               WHEN 'replaced' = ANY ($no_op_states) AND is_replaced(d) THEN 'replaced'
               WHEN 'requeued' = ANY ($no_op_states) AND is_back_in_queue(d) AND waits_in_work_table(d) THEN 'requeued'
               WHEN 'requeued' = ANY ($no_op_states) AND is_detached(d) THEN 'requeued'
               WHEN 'given-up' = ANY ($no_op_states) AND is_given_up(d) THEN 'given-up'
               WHEN 'given-up-by-operator' = ANY ($no_op_states) AND has_status(d, 'given-up')
                    AND has_disposition(d, 'mark-permanently-failed') THEN 'given-up-by-operator'
               WHEN 'given-up-by-service' = ANY ($no_op_states) AND has_status(d, 'given-up')
                    AND NOT has_disposition(d, 'mark-permanently-failed') THEN 'given-up-by-service'
               WHEN 'on-hold' = ANY ($no_op_states) AND is_held_indefinitely(d) AND notes.held_by = 'hold:'
                   THEN 'on-hold'
               WHEN 'held-by-operator' = ANY ($no_op_states) AND is_held_indefinitely(d) AND NOT notes.is_reserved
                   THEN 'held-by-operator'
               WHEN 'held-by-service' = ANY ($no_op_states) AND has_status(d, 'held') AND has_disposition(d, 'none')
                    AND NOT notes.is_reserved THEN 'held-by-service'
               WHEN 'not-held' = ANY ($no_op_states) AND awaits_service(d) THEN 'not-held'
           END AS no_op
    FROM passing AS d
    CROSS JOIN LATERAL (
        SELECT last_hold_of(d) AS held_by,
               coalesce(d.operator_notes COLLATE "default" LIKE '%: reserved for operation %', false) AS is_reserved
    ) AS notes
    CROSS JOIN LATERAL (
        -- The service holds a dead letter when a newer one of its message arrives (facts §6.32).
        SELECT is_recovered(d)
            OR $one_per_message AND recovery_follows_message() AND is_held_indefinitely(d) AND d.dead_lettered_at < (
                SELECT max(other.dead_lettered_at)
                FROM wh_dead_letters AS other
                WHERE other.source_table = d.source_table AND other.source_id = d.source_id
            )
    ) AS outcome (is_recovered_or_superseded)
    WHERE $include_recovered OR NOT outcome.is_recovered_or_superseded
    -- Sorting is much faster if the first key is distinctive.
    ORDER BY CASE WHEN $one_per_message::boolean THEN d.source_id ELSE d.dead_letter_id END, d.source_table,
             outcome.is_recovered_or_superseded, d.dead_lettered_at DESC, d.dead_letter_id DESC
)
