-- with: service/dead_letters/scoped.sql
-- Counts dead letters by tenant, or returns the tenant of each given one. A message without a scope has no tenant.
-- $18 ids to return individually (null: count all)
SELECT CASE WHEN $18::uuid[] IS NOT NULL THEN d.dead_letter_id END AS id, d.scope ->> 't' AS tenant,
       count(*) AS count, min(d.dead_lettered_at) AS oldest, max(d.dead_lettered_at) AS newest
FROM scoped AS d
WHERE $18::uuid[] IS NULL OR d.dead_letter_id = ANY ($18)
GROUP BY 1, 2
