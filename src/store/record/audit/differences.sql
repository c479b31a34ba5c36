-- needs: whizbang_operator
-- Where records say something else than their columns, their operation and its items do now, oldest first. An
-- operation may have several records, one a chunk; only its last says how it ended. Run it only on records whose
-- hashes are right, for it reads their bodies as JSON. What was pruned since is as the records of the prunes say, each of
-- which begins with what the one before it left; where these are not all known to be right, nothing is said of it.
-- $1 first record  $2 last record  $3 the last record that is known to be right (null: all are)
SELECT a.sequence, a.operation_id,
       CASE
           WHEN (a.body::jsonb ->> 'operation_id')::uuid IS DISTINCT FROM a.operation_id
               OR (a.body::jsonb ->> 'recorded_at')::timestamptz IS DISTINCT FROM a.recorded_at THEN 'columns'
           WHEN o.operation_id IS NULL THEN 'operation-missing'
           WHEN changed.columns IS NOT NULL THEN 'operation'
           ELSE 'items'
       END AS code,
       changed.columns
FROM whizbang_operator.audit AS a
LEFT JOIN whizbang_operator.operations AS o ON o.operation_id = a.operation_id
CROSS JOIN LATERAL (
    SELECT NOT EXISTS (
        SELECT FROM whizbang_operator.audit AS later
        WHERE later.operation_id = a.operation_id AND later.sequence > a.sequence
    ) AS is_last
) AS place
-- Both sides are made JSON here, so that a time zone does not matter; columns that a record does not have are not
-- compared.
CROSS JOIN LATERAL (
    SELECT string_agg(now.key, ', ' ORDER BY now.key) AS columns
    FROM jsonb_each(to_jsonb(o)) AS now
    JOIN jsonb_each(to_jsonb(jsonb_populate_record(o, a.body::jsonb))) AS recorded ON recorded.key = now.key
    WHERE now.value IS DISTINCT FROM recorded.value
      AND (place.is_last OR now.key <> ALL ('{state,settled_at,matched,done,skipped,failed,pending,error,chunks,glass_broken_at}'))
) AS changed
CROSS JOIN LATERAL whizbang_operator.prunes_of(a.operation_id, (a.body::jsonb ->> 'chunk')::int, $3) AS prunes
WHERE a.sequence BETWEEN $1 AND $2
  AND (
      (a.body::jsonb ->> 'operation_id')::uuid IS DISTINCT FROM a.operation_id
      OR (a.body::jsonb ->> 'recorded_at')::timestamptz IS DISTINCT FROM a.recorded_at
      OR o.operation_id IS NULL
      OR changed.columns IS NOT NULL
      OR (place.is_last OR a.body::jsonb ->> 'chunk' IS NOT NULL)
         AND (a.body::jsonb ->> 'items_digest') || prunes.digests_after
             IS DISTINCT FROM prunes.digests_before
                 || whizbang_operator.items_digest(a.operation_id, (a.body::jsonb ->> 'chunk')::int)
         AND NOT EXISTS (
             SELECT FROM whizbang_operator.pruned AS p
             JOIN whizbang_operator.audit AS later ON later.operation_id = p.pruned_by
             WHERE p.operation_id = a.operation_id AND later.sequence > $3
         )
  )
ORDER BY a.sequence
LIMIT 1
