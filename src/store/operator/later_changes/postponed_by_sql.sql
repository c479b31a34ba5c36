-- The messages that a plan would bring forward, although they wait for a time that none of our operations has set. Its
-- filter has left out those that waited when it was stored, so someone has postponed them since.
SELECT p.message_id AS id
FROM (
    SELECT CASE
               WHEN o.action = 'park' THEN park_end_of(o)
               WHEN o.parameters ->> 'at' LIKE '____-__-__T%' THEN greatest((o.parameters ->> 'at')::timestamptz, now())
               ELSE now()
           END AS runs_at
    FROM whizbang_operator.operations AS o
    WHERE o.operation_id = $plan AND o.action IN ('park', 'retry', 'promote')
      AND o.selection ? 'filter' AND NOT o.selection ? 'include_postponed'
    OFFSET 0
) AS plan
CROSS JOIN scheduled_rows AS p
CROSS JOIN LATERAL row_postponements_of(p, $service::text) AS found
WHERE p.message_id = ANY ($messages)
  AND found.actor IS NULL AND found.kind = ANY ($spared_kinds::text[]) AND found.until > plan.runs_at
