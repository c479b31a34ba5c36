-- The details of the decisions on each dead letter that only the audit log has: the actor's role, and the postponements
-- below it, as an array. An unhold that has restored a postponement reports the actor and role of that postponement.
SELECT i.dead_letter_id, i.operation_id,
       -- Each decision adds to the notes. The times of operations can't order them, because operations may overlap.
       coalesce(length(i.before ->> 'operator_notes'), 0) AS position,
       CASE WHEN o.action = 'unhold' THEN i.after #>> '{restored,actor}' ELSE o.actor END AS actor,
       CASE WHEN o.action = 'unhold' THEN i.after #>> '{restored,role}' ELSE o.database_role END AS role,
       -- A record has a single one as an object, which this path treats as an array.
       jsonb_path_query_array(i.after -> 'covered', 'lax $[*]') AS covered
FROM whizbang_operator.items AS i
CROSS JOIN LATERAL operation_of(i) AS o
WHERE i.result = 'done' AND o.action IN ('hold', 'unhold', 'promote', 'import', 'retry-by-service') AND NOT was_undone(i)
