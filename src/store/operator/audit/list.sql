-- Lists operations by the time at which they ran.
WITH selected AS NOT MATERIALIZED (
    SELECT o.*, current.state AS current_state
    FROM dated_operations AS o
    CROSS JOIN LATERAL (
        -- A new rule of the policy asks for approval without changing the recorded state.
        SELECT CASE
            WHEN o.state = 'planned' AND o.glass_broken_at IS NULL AND (
                SELECT a.decision IS NULL FROM whizbang_operator.approvals AS a WHERE a.operation_id = o.operation_id
            ) THEN 'awaiting-approval'
            ELSE o.state
        END
    ) AS current (state)
    WHERE ($after_time::timestamptz IS NULL
           OR CASE WHEN $newest_first THEN (o.ran_at, o.operation_id) < ($after_time, $after_id)
               ELSE (o.ran_at, o.operation_id) > ($after_time, $after_id) END)
      AND ($services::text[] IS NULL OR o.service = ANY ($services))
      AND ($until::timestamptz IS NULL OR o.ran_at <= $until)
      AND ($actor_pattern::text IS NULL OR o.actor LIKE $actor_pattern OR o.os_user LIKE $actor_pattern
           OR o.plan_digest IS NOT NULL AND (
          SELECT true FROM plan_applications AS a
          WHERE a.operation_id = o.operation_id AND (a.actor LIKE $actor_pattern OR a.os_user LIKE $actor_pattern)
          LIMIT 1
      ))
      AND ($actions::text[] IS NULL OR o.action = ANY ($actions)
           OR o.action = 'reconcile' AND o.parameters ->> 'repair' = ANY ($actions))
      AND ($target_id::uuid IS NULL OR o.operation_id = ANY (ARRAY(
          SELECT $target_id
          UNION SELECT i.operation_id FROM whizbang_operator.items AS i WHERE i.message_id = $target_id
          UNION SELECT i.operation_id FROM whizbang_operator.items AS i WHERE i.dead_letter_id = $target_id
          UNION SELECT i.operation_id FROM whizbang_operator.items AS i WHERE i.stream_id = $target_id
          UNION SELECT e.operation_id FROM whizbang_operator.operations AS e
          WHERE e.action = 'edit' AND e.parameters ->> 'message_id' = $target_id::text
          UNION SELECT i.operation_id FROM whizbang_operator.items AS i
          WHERE i.named = $target_id::text AND i.message_id IS NULL
          UNION SELECT l.operation_id FROM whizbang_operator.operations AS l
          WHERE l.action = 'look' AND l.selection -> 'ids' ? $target_id::text
      )))
      AND ($parent::uuid IS NULL OR o.parent_id = $parent)
      AND NOT ($hide_finished_steps::boolean AND o.parent_id IS NOT NULL AND o.state = 'settled' AND o.failed = 0
               AND o.glass_broken_at IS NULL AND (
          SELECT parent.action = 'runbook' OR is_repair(parent)
          FROM whizbang_operator.operations AS parent WHERE parent.operation_id = o.parent_id
      ) IS TRUE)
      AND ($ticket_pattern::text IS NULL OR o.ticket LIKE $ticket_pattern)
      AND ($states::text[] IS NULL OR current.state = ANY ($states))
      AND ($is_idle_run::boolean IS NULL OR $is_idle_run = (
          o.action <> 'look' AND (o.state IN ('settled', 'refused') AND o.failed = 0 OR o.action = 'runbook' AND o.failed > 0 AND (
              -- A step that only found something, with exit code 12, may do so on every run of a long incident.
              SELECT bool_and(i.after -> 'exit_code' IS NOT DISTINCT FROM '12')
              FROM whizbang_operator.items AS i WHERE i.operation_id = o.operation_id AND i.result = 'failed'
          ) IS TRUE) AND CASE
              -- The items of a runbook are its steps.
              WHEN o.action = 'runbook' THEN o.operation_id NOT IN (
                  SELECT c.parent_id FROM whizbang_operator.operations AS c WHERE c.parent_id IS NOT NULL AND c.done > 0)
              ELSE o.done = 0 AND (o.parent_id IS NOT NULL OR o.matched = o.skipped AND '--yes' = ANY (o.argv) AND o.selection ? 'filter')
          END))
), candidates AS (
    -- These ran when they started, so the index on that time finds the page.
    (
        SELECT * FROM selected AS o
        WHERE o.plan_digest IS NULL AND ($since::timestamptz IS NULL OR o.started_at >= $since)
        ORDER BY CASE WHEN $newest_first THEN o.started_at END DESC, CASE
            WHEN $newest_first THEN o.operation_id END DESC, o.started_at, o.operation_id
        LIMIT CASE WHEN NOT $actors_take_turns::boolean THEN $limit::bigint END
    )
    UNION ALL
    -- A plan may also have been resumed in the period.
    SELECT * FROM selected AS o
    WHERE o.plan_digest IS NOT NULL AND ($since IS NULL OR o.ran_at >= $since OR (
        SELECT true FROM plan_applications AS a WHERE a.operation_id = o.operation_id AND a.recorded_at >= $since
        LIMIT 1
    ))
)
SELECT o.operation_id, o.action, o.service, o.current_state AS state, o.actor, o.os_user, o.host, o.database_role, o.reason, o.ticket,
       o.selection, o.parameters, o.argv, o.tool_version, o.era, o.started_at, o.settled_at,
       o.matched, o.done, o.skipped, o.failed, o.pending, o.error,
       o.applied_at, o.applied_by, o.applied_by_role,
       (SELECT r.resumers FROM operation_resumers AS r WHERE r.operation_id = o.operation_id) AS resumers,
       (SELECT jsonb_build_object('actor', coalesce(a.actor, a.database_role), 'role', a.database_role)
        FROM whizbang_operator.approvals AS a WHERE a.operation_id = o.operation_id AND a.decision = 'approved') AS approver,
       o.glass_broken_at, (SELECT w.wait FROM operation_waits AS w WHERE w.operation_id = o.operation_id) AS wait,
       (SELECT sum(u.done)::bigint FROM whizbang_operator.operations AS u
        WHERE is_undo_of(u, o.operation_id) AND u.done > 0) AS undone,
       (SELECT is_repair(parent)
        FROM whizbang_operator.operations AS parent WHERE parent.operation_id = o.parent_id) IS TRUE AS is_part_of_repair,
       -- A look has no items.
       coalesce((SELECT i.named FROM whizbang_operator.items AS i WHERE i.operation_id = o.operation_id ORDER BY i.ordinal LIMIT 1),
                o.selection -> 'ids' ->> 0) AS first_item
FROM candidates AS o
ORDER BY CASE WHEN $actors_take_turns THEN row_number() OVER (PARTITION BY o.ran_by ORDER BY o.ran_at DESC) END,
         CASE WHEN $newest_first THEN o.ran_at END DESC, CASE
             WHEN $newest_first THEN o.operation_id END DESC, o.ran_at, o.operation_id
LIMIT $limit
