-- An actor's last operation that changed something and was not undone. A plan belongs to its planner and to those who
-- applied it, and is dated by its last chunk. Runbook steps count as separate changes, while other child operations
-- are undone with their parent. A step is a job's if its run was unattended, unless this is the same run. "is_older"
-- means that the actor made a later change, for example one that was already undone, so this may not be the one that the
-- actor has in mind.
WITH change AS MATERIALIZED (
    SELECT o.operation_id, o.done, whole.action AS whole_action, job.name AS job, CASE
        WHEN o.plan_digest IS NULL THEN o.started_at
        ELSE coalesce((SELECT max(a.recorded_at) FROM plan_applications AS a WHERE a.operation_id = o.operation_id), o.started_at)
    END AS at
    FROM whizbang_operator.operations AS o
    LEFT JOIN whizbang_operator.operations AS whole ON whole.operation_id = o.parent_id
    LEFT JOIN LATERAL (
        SELECT whole.selection ->> 'runbook' AS name
        WHERE whole.action = 'runbook' AND whole.parameters -> 'is_attended' IS DISTINCT FROM 'true'
          AND whole.operation_id IS DISTINCT FROM $own_run::uuid
    ) AS job ON true
    WHERE o.service = $service AND o.done > 0 AND o.action <> 'runbook' AND o.action <> 'undo'
      -- A replay does this by itself, after its own change.
      AND NOT o.selection ? 'follows'
      AND ($includes_jobs OR job.name IS NULL)
      AND (
          was_started_by(o, $actor)
          OR o.plan_digest IS NOT NULL AND (
              SELECT true FROM plan_applications AS a
              WHERE a.operation_id = o.operation_id AND a.actor = $actor AND a.database_role = session_user
              LIMIT 1
          )
      )
)
SELECT last.operation_id AS id, last.job, last.at < newest.at AS is_older,
       CASE WHEN newest.job IS NULL AND newest.done > (
           SELECT sum(u.done) FROM whizbang_operator.operations AS u WHERE is_undo_of(u, newest.operation_id)
       ) THEN newest.operation_id END AS partly_undone
FROM (SELECT * FROM change AS c ORDER BY c.at DESC, c.operation_id DESC LIMIT 1) AS newest
LEFT JOIN (
    SELECT *
    FROM change AS c
    WHERE coalesce(c.whole_action, 'runbook') = 'runbook'
      AND NOT EXISTS (
          SELECT FROM whizbang_operator.operations AS u
          WHERE is_undo_of(u, c.operation_id)
            AND u.done > 0 AND u.settled_at IS NOT NULL
      )
    ORDER BY c.at DESC, c.operation_id DESC
    LIMIT 1
) AS last ON true
