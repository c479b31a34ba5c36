-- Two kinds of steps need no approval of their own. Earlier versions keep working on this schema.

-- Whether an operation takes back the unsent waves of its replay, which would go out of order while it waited. Its saved
-- rows all have the mark of a later wave.
CREATE FUNCTION ends_waves(p_step operations) RETURNS boolean LANGUAGE sql STABLE
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
    SELECT p_step.action = 'undo' AND EXISTS (
        SELECT FROM operations AS replay
        WHERE replay.operation_id = p_step.parent_id AND replay.service = p_step.service AND replay.action = 'replay'
          AND replay.operation_id::text = p_step.parameters ->> 'operation'
    ) AND NOT EXISTS (
        SELECT FROM items AS i
        WHERE i.operation_id = p_step.operation_id
          AND ((i.before ->> 'lease_expiry')::timestamptz + interval '1000000000 s'
               = (i.before ->> 'scheduled_for')::timestamptz) IS NOT TRUE
    )
$$;
REVOKE ALL ON FUNCTION ends_waves(operations) FROM PUBLIC;

-- Whether an operation is a step of `unpark --trial`, which is approved as an unpark. It promotes or replays only the
-- messages that the unpark releases, or parks one in each of their streams.
CREATE FUNCTION serves_trial(p_step operations) RETURNS boolean LANGUAGE sql STABLE
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
    SELECT p_step.action IN ('park', 'promote', 'replay') AND EXISTS (
        SELECT FROM operations AS trial
        WHERE trial.operation_id = p_step.parent_id AND trial.service = p_step.service AND trial.action = 'unpark'
          AND p_step.matched <= (SELECT count(*) FROM items AS i WHERE i.operation_id = trial.operation_id)
    ) AND NOT EXISTS (
        SELECT FROM items AS i
        WHERE i.operation_id = p_step.operation_id AND NOT EXISTS (
            SELECT FROM items AS unparked
            WHERE unparked.operation_id = p_step.parent_id AND unparked.source_table = 'outbox'
              AND (unparked.message_id = i.message_id OR p_step.action = 'park' AND unparked.stream_id = i.stream_id)
        )
    )
$$;
REVOKE ALL ON FUNCTION serves_trial(operations) FROM PUBLIC;

-- As in migration 0018, but with these two functions.
CREATE OR REPLACE FUNCTION may_go_on(p_operation operations) RETURNS boolean LANGUAGE sql STABLE
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
    SELECT coalesce(is_approved(p_operation), CASE
        WHEN p_operation.plan_digest IS NOT NULL THEN true
        WHEN NOT needs_approval(p_operation.action, p_operation.environment, p_operation.matched) THEN true
        -- Earlier versions made repairs without a plan. Their results must be recorded even under a newer policy.
        WHEN p_operation.action IN ('compensate', 'reconcile') THEN has_repair_in_effect(p_operation.operation_id)
        ELSE is_covered_by_repair(p_operation) OR ends_waves(p_operation) OR serves_trial(p_operation)
    END)
$$;
