-- Starts a repair, or restarts one that is still in the expected state. Returns no row if another session was first.
-- "outside" carries over that an earlier attempt may have left external or partial effects, whatever becomes of this
-- attempt.
-- $1 key  $2 service  $3 saga  $4 saga id  $5 invariant  $6 action  $7 version of the saga  $8 operation
-- $9 to $11 the state, tries and outside that were seen (null: there was no row)
INSERT INTO whizbang_operator.repairs AS r
    (repair_key, service, saga, saga_id, invariant, action, state, outside, saga_version, operation_id)
VALUES ($1, $2, $3, $4, $5, $6, 'started', false, $7, $8)
ON CONFLICT (repair_key) DO UPDATE SET
    state = 'started', outside = r.state <> 'refused' AND (r.state <> 'started' OR r.outside),
    saga_version = excluded.saga_version, why = NULL, tries = r.tries + 1, started_at = excluded.started_at,
    changed_at = excluded.changed_at, operation_id = excluded.operation_id
WHERE (r.state, r.tries, r.outside) = ($9::text, $10::int, $11::boolean)
RETURNING r.repair_key AS id
