-- The tenants and the customers with the most dead letters. A customer belongs to a tenant, because two tenants may use
-- the same customer id.
, pairs AS (
    SELECT d.scope ->> 't' AS tenant, d.scope ->> 'c' AS customer, count(*) AS count,
           count(*) FILTER (WHERE NOT was_recovered(d) AND NOT is_superseded(d, $until)) AS not_recovered
    FROM scoped AS d
    WHERE d.dead_lettered_at >= $since AND d.dead_lettered_at < $until
    GROUP BY 1, 2
)
(SELECT left(p.tenant, 200) AS tenant, NULL::text AS customer, sum(p.count)::bigint AS count,
        sum(p.not_recovered)::bigint AS not_recovered, count(p.tenant) OVER () AS among
 FROM pairs AS p GROUP BY p.tenant ORDER BY 3 DESC, 1 LIMIT $limit)
UNION ALL
(SELECT left(p.tenant, 200), left(p.customer, 200), p.count, p.not_recovered, count(*) OVER ()
 FROM pairs AS p WHERE p.customer IS NOT NULL ORDER BY 3 DESC, 1, 2 LIMIT $limit)
ORDER BY count DESC, tenant, customer
