-- The state in which a change has nothing to do for the work row `p` (domain/no_op.rs), if any. A row with a finite
-- schedule is parked only if one of our operations set that schedule.
CASE
    WHEN p.state_missing THEN NULL
    WHEN 'parked' = ANY ($no_op_states::text[]) AND is_parked(p)
         -- Parking it again repairs a park that no longer holds its stream.
         AND if_only_failures_hold(p.scheduled_for < 'infinity', true) AND (
        SELECT true FROM row_postponements_of(p, $service::text) AS park
        WHERE park.kind = 'parked' AND park.until = 'infinity' AND is_own(park, $actor::text, $role::text)
        LIMIT 1
    ) THEN 'parked'
    WHEN 'in-wave' = ANY ($no_op_states) AND is_in_wave(p) THEN 'in-wave'
    WHEN 'not-leased' = ANY ($no_op_states) AND p.instance_id IS NULL THEN 'not-leased'
    -- A row keeps its error if an operator resets its attempts.
    WHEN 'not-attempted' = ANY ($no_op_states) AND p.attempts = 0 AND p.tries = 0 AND p.error IS NULL AND NOT has_failed(p)
        THEN 'not-attempted'
    WHEN 'not-parked' = ANY ($no_op_states) AND (p.scheduled_for IS NULL OR has_aside_mark(p) OR NOT is_parked(p) AND (
        SELECT true
        FROM recorded_items AS i
        JOIN recorded_operations AS o ON o.operation_id = i.operation_id
        WHERE i.message_id = p.message_id AND o.action = 'park' AND keeps_schedule(p.scheduled_for, wait_end_of(i))
        LIMIT 1
    ) IS NULL) THEN 'not-parked'
END
