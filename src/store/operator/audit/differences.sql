-- Finds the oldest audit record that disagrees with its own columns, its operation or its items. It checks those from
-- $first_record to $last_record, or else the last $count_from_end. Verify the hashes first, because this parses the
-- bodies as JSON.
--
-- An operation may have one record for each chunk, and only the last says how it ended.
SELECT a.sequence, a.operation_id, difference.code, changed.columns
FROM whizbang_operator.audit AS a
LEFT JOIN whizbang_operator.operations AS o ON o.operation_id = a.operation_id
CROSS JOIN LATERAL (
    SELECT a.body::jsonb AS body, (a.body::jsonb ->> 'chunk')::int AS chunk,
           NOT EXISTS (
               SELECT FROM whizbang_operator.audit AS later
               WHERE later.operation_id = a.operation_id AND later.sequence > a.sequence
           ) AS is_last
) AS record
CROSS JOIN LATERAL (
    -- The operation's columns that differ from the record. Both sides become JSON here, so the time zone doesn't
    -- matter. A column that the record lacks is skipped, and so is the progress in all but the last record.
    SELECT string_agg(current.key, ', ' ORDER BY current.key) AS columns
    FROM jsonb_each(to_jsonb(o)) AS current
    JOIN jsonb_each(to_jsonb(jsonb_populate_record(o, record.body))) AS recorded ON recorded.key = current.key
    WHERE current.value IS DISTINCT FROM recorded.value
      AND (record.is_last
           OR current.key <> ALL ('{state,settled_at,matched,done,skipped,failed,pending,error,chunks,glass_broken_at}'))
) AS changed
CROSS JOIN LATERAL whizbang_operator.prunes_of(a.operation_id, record.chunk, $verified_up_to) AS prunes
CROSS JOIN LATERAL (
    SELECT CASE
        WHEN (record.body ->> 'operation_id')::uuid IS DISTINCT FROM a.operation_id
          OR (record.body ->> 'recorded_at')::timestamptz IS DISTINCT FROM a.recorded_at THEN 'columns'
        WHEN o.operation_id IS NULL THEN 'operation-missing'
        WHEN changed.columns IS NOT NULL THEN 'operation'
        -- Each prune records the digest of the items before and after it, so the digests must form a chain from this
        -- record to the items as they are now. That can only be checked once the records of all prunes are verified.
        WHEN (record.is_last OR record.chunk IS NOT NULL)
         AND (record.body ->> 'items_digest') || prunes.digests_after
             IS DISTINCT FROM prunes.digests_before || whizbang_operator.items_digest(a.operation_id, record.chunk)
         AND NOT EXISTS (
             SELECT FROM whizbang_operator.pruned AS p
             JOIN whizbang_operator.audit AS later ON later.operation_id = p.pruned_by
             WHERE p.operation_id = a.operation_id AND later.sequence > $verified_up_to
         ) THEN 'items'
    END AS code
) AS difference
WHERE a.sequence >= coalesce($first_record,
                             (SELECT h.sequence - $count_from_end::int + 1 FROM whizbang_operator.audit_head AS h))
  AND a.sequence <= coalesce($last_record, (SELECT h.sequence FROM whizbang_operator.audit_head AS h))
  AND difference.code IS NOT NULL
ORDER BY a.sequence
LIMIT 1
