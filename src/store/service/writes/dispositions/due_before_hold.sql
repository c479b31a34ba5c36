-- When dead letters were due before we held them or gave them up, according to the before-image. Skips those that we or
-- the service have made due again since. Undone operations are ignored.
WITH decided AS (
    SELECT i.dead_letter_id, i.before, o.action, coalesce(change_time_of(o, i), 'infinity') AS at,
           coalesce(i.after -> 'left' -> 'retried_on_generations', i.before -> 'retried_on_generations') AS generations
    FROM whizbang_operator.items AS i
    JOIN whizbang_operator.operations AS o ON o.operation_id = i.operation_id
    WHERE i.dead_letter_id = ANY ($ids)
      AND i.result = 'done'
      AND o.action IN ('hold', 'give-up', 'unhold', 'retry-by-service', 'replay')
      AND o.service = $service
      AND NOT was_undone(i)
)
SELECT DISTINCT ON (i.dead_letter_id)
       i.dead_letter_id AS id, (i.before ->> 'next_recovery_at')::timestamptz AS next_recovery_at
FROM decided AS i
JOIN wh_dead_letters AS d ON d.dead_letter_id = i.dead_letter_id
WHERE i.action IN ('hold', 'give-up')
  AND (i.before ->> 'recovery_status')::int IN (status_code('pending'), status_code('recovering'))
  AND (i.before ->> 'recovery_attempts')::int = d.recovery_attempts
  -- No sweep has taken it since. A hold until the next deploy adds generations too.
  AND EXISTS (
      SELECT FROM decided AS own
      WHERE own.dead_letter_id = i.dead_letter_id
        AND own.at >= i.at
        AND own.before -> 'retried_on_generations' <@ i.generations
        AND own.generations = to_jsonb(d.retried_on_generations)
  )
  AND NOT EXISTS (
      SELECT FROM decided AS later
      WHERE later.dead_letter_id = i.dead_letter_id
        AND later.action IN ('unhold', 'retry-by-service', 'replay')
        AND later.at > i.at
  )
ORDER BY i.dead_letter_id, i.at DESC
