-- For each row, the latest change that another operation committed after a preview or, failing that, the latest
-- that stopped or released it after a plan was stored. An item was committed with the record of its chunk, so
-- an operation that is still running counts only with its later chunks.
-- Services can share their dead letters, but not their work rows.
WITH plan AS (
    SELECT o.actor, o.database_role,
           (SELECT min(a.sequence) FROM whizbang_operator.audit AS a WHERE a.operation_id = o.operation_id) AS position
    FROM whizbang_operator.operations AS o
    WHERE o.operation_id = $plan::uuid
), later AS MATERIALIZED (
    SELECT a.sequence, a.operation_id, o.action, o.service, (a.body::jsonb ->> 'chunk')::int AS chunk,
           coalesce(a.body::jsonb #>> '{by,actor}', o.actor) AS actor,
           o.action IN ('hold', 'give-up', 'park') OR sets_retry_time(o)
               OR coalesce(undone.action IN ('unhold', 'unpark'), false) AS stops_item,
           -- People may share a name or a role.
           EXISTS (SELECT FROM plan WHERE plan.actor = o.actor AND plan.database_role = o.database_role) AS is_by_planner
    FROM whizbang_operator.audit AS a
    JOIN whizbang_operator.operations AS o ON o.operation_id = a.operation_id
    LEFT JOIN whizbang_operator.operations AS undone
        ON undone.operation_id = CASE WHEN o.action = 'undo' THEN (o.parameters ->> 'operation')::uuid END
    WHERE a.sequence > least($preview_position::bigint, (SELECT position FROM plan))
      AND a.operation_id IS DISTINCT FROM $own_operation::uuid
      -- This leaves its items as they are.
      AND o.action <> 'set-aside'
      AND (a.sequence > $preview_position OR sets_retry_time(o) OR sets_retry_time(undone)
           OR coalesce(undone.action, o.action) IN ('hold', 'unhold', 'give-up', 'park', 'unpark'))
)
SELECT DISTINCT ON (given.ordinal) given.ordinal - 1 AS index, later.operation_id, later.action, later.actor,
       coalesce(later.sequence > $preview_position, false) AS is_after_preview,
       later.action = 'give-up' AND NOT later.is_by_planner AS is_given_up_by_colleague,
       -- The planner's own decision may lie on top of it.
       bool_or(later.stops_item AND NOT later.is_by_planner) OVER (PARTITION BY given.ordinal) AS was_stopped_by_colleague
FROM unnest($messages::uuid[], $source_tables::text[], $dead_letters::uuid[]) WITH ORDINALITY
    AS given (message_id, source_table, dead_letter_id, ordinal)
CROSS JOIN LATERAL (
    SELECT i.operation_id, i.chunk, i.source_table, i.dead_letter_id
    FROM whizbang_operator.items AS i
    WHERE i.message_id = given.message_id AND i.result = 'done'
    OFFSET 0
) AS item
JOIN later ON later.operation_id = item.operation_id AND later.chunk IS NOT DISTINCT FROM item.chunk
WHERE item.dead_letter_id = given.dead_letter_id
   OR item.source_table = given.source_table AND later.service = $service::text
ORDER BY given.ordinal, later.sequence DESC
