-- The parts of old enough operations that still have row images, oldest first. "stays" is the reason why all of an
-- operation's images must be kept.
SELECT o.operation_id, o.action, o.settled_at, i.chunk, count(*) AS images,
       CASE
           WHEN o.action = 'purge' AND o.settled_at
               + make_interval(secs => coalesce((o.parameters ->> 'keep_seconds')::float8, 0)) > now() THEN 'kept'
           WHEN (
               SELECT count(*) FROM whizbang_operator.operations AS other
               WHERE other.settled_at IS NULL AND (
                   is_undo_of(other, o.operation_id)
                   OR other.action = 'restore' AND other.parameters ->> 'purge' = o.operation_id::text)
           ) > 0 THEN 'in-use'
       END AS stays
FROM whizbang_operator.operations AS o
JOIN whizbang_operator.items AS i ON i.operation_id = o.operation_id
WHERE o.service = $service
  AND o.settled_at <= now() - make_interval(secs => $min_age_seconds)
  -- The items of these two are not rows, and pruning them would cost more space than it frees.
  AND o.action <> 'prune' AND o.action <> 'runbook'
  AND has_images(i)
GROUP BY o.operation_id, i.chunk
ORDER BY o.settled_at, o.operation_id, i.chunk
