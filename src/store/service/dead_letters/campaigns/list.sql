-- Lists canary campaigns, and errors with held dead letters but no campaign, latest first (facts §1.11). Campaigns skip
-- dead letters with an operator decision (facts §2).
WITH held AS (
    SELECT d.error_fingerprint::text AS fingerprint, count(*) AS held, max(d.dead_lettered_at) AS newest,
           (array_agg(d.dead_letter_id ORDER BY uuid_hash(d.dead_letter_id)))[1:100] AS sample
    FROM dead_letters_part AS d
    WHERE is_in_cohort(d)
      AND d.error_fingerprint IS NOT NULL
    GROUP BY d.error_fingerprint
), found AS (
    SELECT coalesce(c.fingerprint::text, h.fingerprint) AS fingerprint, c.generation, c.started_at,
           cardinality(c.probe_ids) AS probes, c.verdict, c.probes_succeeded, c.probes_failed, c.verdict_at, c.wave,
           c.wave_started_at, coalesce(h.held, 0) AS held, h.newest, h.sample
    FROM wh_dlq_probe_campaigns AS c
    FULL JOIN held AS h ON h.fingerprint = c.fingerprint::text
    ORDER BY c.started_at DESC NULLS LAST, h.held DESC NULLS LAST, 1, c.generation
    LIMIT $limit
)
SELECT f.*, commonest.error
FROM found AS f
-- One fingerprint can cover different errors. Those that differ only in words with digits count as one.
LEFT JOIN LATERAL (
    SELECT (array_agg(sampled.error ORDER BY sampled.dead_lettered_at DESC))[1] AS error
    FROM (
        SELECT error_start(d.error_text) AS error, d.dead_lettered_at
        FROM wh_dead_letters AS d
        WHERE d.dead_letter_id = ANY (f.sample)
    ) AS sampled
    GROUP BY regexp_replace(split_part(sampled.error COLLATE "C", E'\n', 1), '\S*\d\S*', '', 'g')
    ORDER BY count(*) DESC, max(sampled.dead_lettered_at) DESC
    LIMIT 1
) AS commonest ON true
ORDER BY f.started_at DESC NULLS LAST, f.held DESC, f.fingerprint, f.generation
