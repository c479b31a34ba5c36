-- Applies a check to an invariant's findings. It opens new ones, marks persisting ones as seen, reopens closed and
-- changed ones, and closes those that are gone, resolved or not. Findings that a later snapshot judged are untouched.
WITH seen AS (
    SELECT * FROM unnest($new_ids::uuid[], $keys::text[], $saga_ids::text[], $details::text[]::jsonb[], $digests::text[])
        AS s (finding_id, key, saga_id, details, digest)
), kept AS (
    INSERT INTO whizbang_operator.findings AS f (
        finding_id, service, invariant, key, saga, saga_id, severity, repair, details, digest,
        first_seen_at, last_seen_at, checked_at, changed_at
    )
    SELECT s.finding_id, $service, $invariant, s.key, $saga, s.saga_id, $severity, $repair, s.details, s.digest,
           $checked_at, $checked_at, $checked_at, $checked_at
    FROM seen AS s
    ON CONFLICT (service, invariant, key) DO UPDATE SET
        saga = excluded.saga, saga_id = excluded.saga_id, severity = excluded.severity, repair = excluded.repair,
        details = excluded.details, digest = excluded.digest, occurrences = f.occurrences + 1,
        last_seen_at = excluded.last_seen_at, checked_at = excluded.checked_at,
        state = CASE WHEN f.state = 'resolved' AND f.resolved_digest = excluded.digest THEN 'resolved' ELSE 'open' END,
        reopened = f.reopened + (f.state = 'closed' OR f.state = 'resolved' AND f.resolved_digest <> excluded.digest)::int,
        changed_at = CASE
            WHEN f.state = 'closed' OR f.state = 'resolved' AND f.resolved_digest <> excluded.digest THEN excluded.checked_at
            ELSE f.changed_at
        END
    WHERE f.checked_at < excluded.checked_at
    RETURNING f.finding_id, f.key, f.state, f.details, f.occurrences, f.changed_at
), gone AS (
    UPDATE whizbang_operator.findings AS f SET state = 'closed', checked_at = $checked_at, changed_at = $checked_at
    WHERE f.service = $service AND f.invariant = $invariant AND f.state <> 'closed' AND $is_complete
      AND ($only_keys::text[] IS NULL OR f.key = ANY ($only_keys)) AND f.checked_at < $checked_at
      AND NOT EXISTS (SELECT FROM seen AS s WHERE s.key = f.key)
    RETURNING f.finding_id, f.key, f.state, f.details
), change AS (
    SELECT k.finding_id, k.key, k.state, k.details,
           CASE WHEN k.occurrences = 1 THEN 'opened' WHEN k.changed_at = $checked_at THEN 'reopened' END AS change
    FROM kept AS k
    UNION ALL
    SELECT g.finding_id, g.key, g.state, g.details, 'closed' FROM gone AS g
), recorded AS (
    INSERT INTO whizbang_operator.finding_changes (finding_id, at, change, details)
    SELECT c.finding_id, $checked_at, c.change, c.details FROM change AS c WHERE c.change IS NOT NULL
)
SELECT c.finding_id, c.key, c.state, c.change FROM change AS c ORDER BY c.key
