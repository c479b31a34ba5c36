-- Finds the oldest audit record that disagrees with its own columns, its operation or the items. An operation may have
-- one record per chunk, and only the last says how it ended. Verify the hashes first, because this parses the bodies as
-- JSON.
--
-- Pruned items are compared with the records of the prunes, each of which starts from the result of the previous one.
-- The items are not compared until all of those records are verified.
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
-- Both sides are converted to JSON here, so the time zone does not matter. Columns that a record lacks are skipped.
CROSS JOIN LATERAL (
    SELECT string_agg(now.key, ', ' ORDER BY now.key) AS columns
    FROM jsonb_each(to_jsonb(o)) AS now
    JOIN jsonb_each(to_jsonb(jsonb_populate_record(o, a.body::jsonb))) AS recorded ON recorded.key = now.key
    WHERE now.value IS DISTINCT FROM recorded.value
      AND (place.is_last OR now.key <> ALL ('{state,settled_at,matched,done,skipped,failed,pending,error,chunks,glass_broken_at}'))
) AS changed
CROSS JOIN LATERAL whizbang_operator.prunes_of(a.operation_id, (a.body::jsonb ->> 'chunk')::int, $verified_up_to)
    AS prunes
WHERE a.sequence BETWEEN coalesce($first_record,
    (SELECT h.sequence - $count_from_end::int + 1 FROM whizbang_operator.audit_head AS h))
                     AND coalesce($last_record, (SELECT h.sequence FROM whizbang_operator.audit_head AS h))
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
             WHERE p.operation_id = a.operation_id AND later.sequence > $verified_up_to
         )
  )
ORDER BY a.sequence
LIMIT 1
