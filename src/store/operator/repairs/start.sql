-- Starts a repair, or restarts one that is still in the expected state. Returns no row if another session was first.
-- "outside" carries over that an earlier attempt may have left external or partial effects, whatever becomes of this
-- attempt.
INSERT INTO whizbang_operator.repairs AS r
    (repair_key, service, saga, saga_id, invariant, action, state, outside, saga_version, operation_id)
VALUES ($key, $service, $saga, $saga_id, $invariant, $action, 'started', false, $saga_version, $operation)
ON CONFLICT (repair_key) DO UPDATE SET
    state = 'started', outside = may_have_effect(r),
    saga_version = excluded.saga_version, why = NULL, tries = r.tries + 1, started_at = excluded.started_at,
    changed_at = excluded.changed_at, operation_id = excluded.operation_id
WHERE (r.state, r.tries, r.outside) = ($seen_state::text, $seen_tries::int, $seen_outside::boolean)
RETURNING r.repair_key AS id
