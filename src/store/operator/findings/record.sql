-- Applies a check to an invariant's findings. It opens new ones, marks persisting ones as seen, reopens closed and
-- changed ones, and closes those that are gone, resolved or not. Findings that a later snapshot judged are untouched.
-- $1 service  $2 invariant  $3 saga  $4 severity  $5 repair  $6 time of the snapshot  $7 whether these are all
-- $8.. one entry each: ids for new findings, keys, saga ids, details, digests
WITH seen AS (
    SELECT * FROM unnest($8::uuid[], $9::text[], $10::text[], $11::jsonb[], $12::text[])
        AS s (finding_id, key, saga_id, details, digest)
), kept AS (
    INSERT INTO whizbang_operator.findings AS f (
        finding_id, service, invariant, key, saga, saga_id, severity, repair, details, digest,
        first_seen_at, last_seen_at, checked_at, changed_at
    )
    SELECT s.finding_id, $1, $2, s.key, $3, s.saga_id, $4, $5, s.details, s.digest, $6, $6, $6, $6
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
    UPDATE whizbang_operator.findings AS f SET state = 'closed', checked_at = $6, changed_at = $6
    WHERE f.service = $1 AND f.invariant = $2 AND f.state <> 'closed' AND $7 AND f.checked_at < $6
      AND NOT EXISTS (SELECT FROM seen AS s WHERE s.key = f.key)
    RETURNING f.finding_id, f.key, f.state, f.details
), change AS (
    SELECT k.finding_id, k.key, k.state, k.details,
           CASE WHEN k.occurrences = 1 THEN 'opened' WHEN k.changed_at = $6 THEN 'reopened' END AS change
    FROM kept AS k
    UNION ALL
    SELECT g.finding_id, g.key, g.state, g.details, 'closed' FROM gone AS g
), recorded AS (
    INSERT INTO whizbang_operator.finding_changes (finding_id, at, change, details)
    SELECT c.finding_id, $6, c.change, c.details FROM change AS c WHERE c.change IS NOT NULL
)
SELECT c.finding_id, c.key, c.state, c.change FROM change AS c ORDER BY c.key
