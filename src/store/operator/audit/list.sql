-- Lists a page of the operations that pass a filter, by the time at which they ran. A null parameter turns its
-- condition off.
WITH operation AS NOT MATERIALIZED (
    -- A new rule of the policy asks for approval without changing the recorded state, and so does an expiry.
    SELECT o.*,
           CASE WHEN o.state = 'planned' AND o.glass_broken_at IS NULL AND (
               SELECT a.decision IS NULL OR a.expires_at <= now() AND a.used_at IS NULL
               FROM whizbang_operator.approvals AS a WHERE a.operation_id = o.operation_id
           ) THEN 'awaiting-approval' ELSE o.state END AS current_state
    FROM dated_operations AS o
), passing AS NOT MATERIALIZED (
    SELECT o.*
    FROM operation AS o
    WHERE ($after_time::timestamptz IS NULL
           OR continues_page((o.ran_at, o.operation_id), ($after_time, $after_id), $newest_first))
      AND ($services::text[] IS NULL OR o.service = ANY ($services))
      AND ($until::timestamptz IS NULL OR o.ran_at <= $until)
      AND ($actor_pattern::text IS NULL OR has_actor_like(o, $actor_pattern))
      AND ($actions::text[] IS NULL OR o.action = ANY ($actions)
           OR o.action = 'reconcile' AND o.parameters ->> 'repair' = ANY ($actions))
      AND ($target_id::uuid IS NULL OR o.operation_id = ANY (operations_involving($target_id)))
      AND ($parent::uuid IS NULL OR o.parent_id = $parent)
      AND NOT ($hide_finished_steps::boolean AND is_finished_step(o))
      AND ($ticket_pattern::text IS NULL OR o.ticket LIKE $ticket_pattern)
      AND ($states::text[] IS NULL OR o.current_state = ANY ($states))
      AND ($states IS NULL OR NOT $states <@ '{awaiting-approval,planned,running}' OR o.settled_at IS NULL)
      AND ($is_idle_run::boolean IS NULL OR $is_idle_run = is_idle_run(o))
), indexed AS NOT MATERIALIZED (
    -- An index passes over the idle runs, of which an audit log may have very many.
    SELECT * FROM passing AS o WHERE $is_idle_run IS NOT FALSE OR is_eventful(o)
), candidate AS (
    -- An operation without a stored plan ran when it started, so the index on that time finds the page.
    (
        SELECT * FROM indexed AS o
        WHERE o.plan_digest IS NULL AND ($since::timestamptz IS NULL OR o.started_at >= $since)
        ORDER BY CASE WHEN $newest_first THEN o.started_at END DESC,
                 CASE WHEN $newest_first THEN o.operation_id END DESC,
                 o.started_at, o.operation_id
        LIMIT CASE WHEN NOT $actors_take_turns::boolean THEN $limit::bigint END
    )
    UNION ALL
    -- A plan may also have been resumed in the period.
    SELECT * FROM indexed AS o
    WHERE o.plan_digest IS NOT NULL AND ($since IS NULL OR o.ran_at >= $since OR (
        SELECT true FROM plan_applications AS a WHERE a.operation_id = o.operation_id AND a.recorded_at >= $since LIMIT 1
    ))
    UNION ALL
    -- The runs that only their steps show to be eventful.
    SELECT * FROM passing AS o
    WHERE $is_idle_run IS FALSE AND NOT is_eventful(o) AND o.started_at >= coalesce($since, '-infinity')
      AND o.operation_id = ANY (ARRAY(
          SELECT step.parent_id FROM whizbang_operator.operations AS step
          WHERE step.done > 0 AND step.action <> 'runbook' AND step.parent_id IS NOT NULL
            AND step.started_at >= coalesce($since, '-infinity')
      ))
)
SELECT o.operation_id, o.action, o.service, o.current_state AS state, o.actor, o.os_user, o.host, o.database_role,
       o.reason, o.ticket, o.selection, o.parameters, o.argv, o.tool_version, o.era, o.started_at, o.settled_at,
       o.matched, o.done, o.skipped, o.failed, o.pending, o.error,
       o.applied_at, o.applied_by, o.applied_by_role, o.glass_broken_at,
       (SELECT r.resumers FROM operation_resumers AS r WHERE r.operation_id = o.operation_id) AS resumers,
       (SELECT jsonb_build_object('actor', coalesce(a.actor, a.database_role), 'role', a.database_role)
        FROM whizbang_operator.approvals AS a
        WHERE a.operation_id = o.operation_id AND a.decision = 'approved') AS approver,
       (SELECT w.wait FROM operation_waits AS w WHERE w.operation_id = o.operation_id) AS wait,
       (SELECT sum(undo.done)::bigint FROM whizbang_operator.operations AS undo
        WHERE is_undo_of(undo, o.operation_id) AND undo.done > 0) AS undone,
       (SELECT is_repair(parent) FROM whizbang_operator.operations AS parent
        WHERE parent.operation_id = o.parent_id) IS TRUE AS is_part_of_repair,
       -- The record of who looked at messages has no items, only ids.
       coalesce(
           (SELECT i.named FROM whizbang_operator.items AS i WHERE i.operation_id = o.operation_id ORDER BY i.ordinal LIMIT 1),
           o.selection -> 'ids' ->> 0
       ) AS first_item
FROM candidate AS o
-- If the actors take turns, a busy one can't use up the limit.
ORDER BY CASE WHEN $actors_take_turns THEN row_number() OVER (PARTITION BY o.ran_by ORDER BY o.ran_at DESC) END,
         CASE WHEN $newest_first THEN o.ran_at END DESC,
         CASE WHEN $newest_first THEN o.operation_id END DESC,
         o.ran_at, o.operation_id
LIMIT $limit
