-- Lists findings by the time at which they were first seen.
SELECT f.*, whizbang_operator.money_at_risk(f.details) AS needs_approval
FROM whizbang_operator.findings AS f
WHERE ($after_time::timestamptz IS NULL
       OR continues_page((f.first_seen_at, f.finding_id), ($after_time, $after_id), $newest_first))
  AND ($services::text[] IS NULL OR f.service = ANY ($services))
  AND ($invariants::text[] IS NULL OR f.invariant = ANY ($invariants))
  AND ($states::text[] IS NULL OR f.state = ANY ($states))
  AND ($severities::text[] IS NULL OR f.severity = ANY ($severities))
  AND ($sagas::text[] IS NULL OR f.saga = ANY ($sagas) OR f.saga_id = ANY ($sagas))
  AND ($since::timestamptz IS NULL OR f.first_seen_at > $since)
  AND ($until::timestamptz IS NULL OR f.first_seen_at < $until)
ORDER BY CASE WHEN $newest_first THEN f.first_seen_at END DESC, CASE
    WHEN $newest_first THEN f.finding_id END DESC, f.first_seen_at, f.finding_id
LIMIT $limit
