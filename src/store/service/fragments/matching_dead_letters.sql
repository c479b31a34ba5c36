-- Follows passing.sql, and defines `matching`: the dead letters that a filter selects for a change. "no_op" names the
-- state in which the change has nothing to do (domain/no_op.rs), if any.
--
-- A change of messages takes one dead letter for each: the newest unrecovered one or, if recovered messages are
-- included, the newest. A dead letter that the service holds because a newer one arrived counts as recovered
-- (facts §6.32).
, matching AS NOT MATERIALIZED (
    SELECT DISTINCT ON (CASE WHEN $one_per_message::boolean THEN d.source_id ELSE d.dead_letter_id END, d.source_table)
           d.*,
           CASE d.source_table WHEN 'wh_perspective_events' THEN d.envelope ->> 'event_id' END AS event_id,
           CASE
               WHEN d.stream_id IS NULL AND d.source_table IN ('wh_inbox', 'broker')
               THEN (SELECT s.sent_stream_id FROM dead_letters_as_sent AS s WHERE s.dead_letter_id = d.dead_letter_id)
               ELSE d.stream_id
           END AS sent_stream_id,
           CASE
               WHEN state.recovered THEN CASE WHEN 'recovered' = ANY ($no_op_states::text[]) THEN 'recovered' END
               WHEN 'replaced' = ANY ($no_op_states) AND is_replaced(d) THEN 'replaced'
               WHEN 'requeued' = ANY ($no_op_states) AND $follows_message AND d.recovery_status = 1 AND (
                   SELECT true FROM work AS w
                   WHERE w.id = d.source_id AND w.processed_at IS NULL AND w.name = CASE d.source_table
                       WHEN 'wh_outbox' THEN 'outbox' WHEN 'wh_perspective_events' THEN 'perspective' ELSE 'inbox' END
               ) THEN 'requeued'
               WHEN 'requeued' = ANY ($no_op_states) AND is_detached(d) THEN 'requeued'
               WHEN 'given-up' = ANY ($no_op_states) AND (d.recovery_status = 4 OR d.operator_disposition = 3)
                   THEN 'given-up'
               WHEN 'given-up-by-operator' = ANY ($no_op_states) AND d.recovery_status = 4
                   AND d.operator_disposition = 3
                   THEN 'given-up-by-operator'
               WHEN 'given-up-by-service' = ANY ($no_op_states) AND d.recovery_status = 4
                   AND d.operator_disposition <> 3
                   THEN 'given-up-by-service'
               -- domain/replay/holder.rs reads the notes in the same way.
               WHEN 'on-hold' = ANY ($no_op_states) AND d.recovery_status = 2 AND d.operator_disposition = 2
                   AND coalesce(
                   substring(d.operator_notes COLLATE "default" FROM '^.*: (hold:|promote:|reserved for operation) '), 'hold:'
               ) = 'hold:' THEN 'on-hold'
               WHEN 'held-by-operator' = ANY ($no_op_states) AND d.recovery_status = 2 AND d.operator_disposition = 2
                   AND NOT state.reserved
                   THEN 'held-by-operator'
               WHEN 'held-by-service' = ANY ($no_op_states) AND d.recovery_status = 2 AND d.operator_disposition = 0
                   AND NOT state.reserved
                   THEN 'held-by-service'
               WHEN 'not-held' = ANY ($no_op_states) AND d.recovery_status = 0 AND d.operator_disposition NOT IN (2, 3)
                   AND d.source_table IN ('wh_outbox', 'wh_inbox', 'wh_perspective_events', 'broker')
                   THEN 'not-held'
           END AS no_op
    FROM passing AS d
    CROSS JOIN LATERAL (
        SELECT d.recovered_at IS NOT NULL OR d.recovery_status = 3 AS recovered,
               coalesce(d.operator_notes COLLATE "default" LIKE '%: reserved for operation %', false) AS reserved
    ) AS state
    CROSS JOIN LATERAL (
        SELECT NOT state.recovered AND NOT ($one_per_message AND $follows_message AND d.recovery_status = 2
                                            AND d.operator_disposition = 2 AND d.dead_lettered_at < (
            SELECT max(other.dead_lettered_at)
            FROM wh_dead_letters AS other
            WHERE other.source_table = d.source_table AND other.source_id = d.source_id
        ))
    ) AS latest (is_open)
    WHERE $include_recovered OR latest.is_open
    -- Sorting is much faster if the first key is distinctive.
    ORDER BY CASE WHEN $one_per_message::boolean THEN d.source_id ELSE d.dead_letter_id END, d.source_table,
             latest.is_open DESC, d.dead_lettered_at DESC, d.dead_letter_id DESC
)
