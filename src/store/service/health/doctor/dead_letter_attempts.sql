-- The limit of attempts that the latest dead letters of a table show, if they are recent (facts §22.1). A letter has one
-- attempt more than the limit. An outage adds to that, so the lowest number counts, and a worker's own words come first.
SELECT min(coalesce(substring(latest.error_text COLLATE "default" FROM ' > max=(\d{1,9})')::int, latest.attempts_when_dlq - 1))
FROM (
    SELECT d.error_text, d.attempts_when_dlq
    FROM wh_dead_letters AS d
    WHERE d.source_table = $source_table AND has_reason(d, 'max-attempts-exceeded')
      AND d.dead_lettered_by IS NOT NULL AND d.dead_lettered_at > now() - interval '7 days'
      AND NOT is_promoted(d)
    ORDER BY d.dead_lettered_at DESC
    LIMIT 5
) AS latest
