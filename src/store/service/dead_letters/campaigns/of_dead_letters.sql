-- The latest campaign for each dead letter's error, and whether the dead letter is one of its probes.
SELECT DISTINCT ON (d.dead_letter_id)
       d.dead_letter_id, c.fingerprint::text, c.generation, c.started_at, cardinality(c.probe_ids) AS probes, c.verdict,
       c.probes_succeeded, c.probes_failed, c.verdict_at, c.wave, c.wave_started_at, d.dead_letter_id = ANY (c.probe_ids) AS probe,
       CASE
           WHEN $count_whole_cohort THEN (SELECT count(*) FROM wh_dead_letters AS h
                         WHERE h.error_fingerprint = d.error_fingerprint AND is_in_cohort(h))
           ELSE is_in_cohort(d)::int::bigint
       END AS held,
       NULL::text AS error
FROM wh_dead_letters AS d
JOIN wh_dlq_probe_campaigns AS c ON c.fingerprint = d.error_fingerprint
WHERE d.dead_letter_id = ANY ($ids)
ORDER BY d.dead_letter_id, c.started_at DESC, c.generation DESC
