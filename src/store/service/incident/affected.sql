-- needs: wh_dead_letters, wh_event_store
-- The tenants and the customers with the most dead letters. The scope is found as in dead_letters/tenants.sql. A customer
-- belongs to a tenant, because two tenants may use the same customer id.
-- $1 since  $2 until  $3 how many of each
WITH pairs AS (
    SELECT effective.scope ->> 't' AS tenant, effective.scope ->> 'c' AS customer, count(*) AS count,
           count(*) FILTER (WHERE d.recovered_at IS NULL AND d.recovery_status <> 3) AS not_recovered
    FROM wh_dead_letters AS d
    CROSS JOIN LATERAL (
        SELECT coalesce(nullif(d.envelope -> 'scope', 'null'), (
            SELECT hop.value #> '{sc,v,Sc}'
            FROM jsonb_array_elements(
                CASE WHEN jsonb_typeof(d.envelope #> '{event_data,h}') = 'array' THEN d.envelope #> '{event_data,h}' ELSE '[]' END
            ) WITH ORDINALITY AS hop (value, place)
            WHERE hop.value -> 'ty' IS DISTINCT FROM '1' AND jsonb_typeof(hop.value #> '{sc,v,Sc}') = 'object'
            ORDER BY hop.place DESC
            LIMIT 1
        ), (
            SELECT e.scope FROM wh_event_store AS e
            WHERE d.source_table = 'wh_perspective_events'
              AND e.event_id = substring(d.envelope ->> 'event_id' FROM '^[0-9A-Fa-f]{8}(?:-[0-9A-Fa-f]{4}){3}-[0-9A-Fa-f]{12}$')::uuid
        )) AS scope
        OFFSET 0
    ) AS effective
    WHERE d.dead_lettered_at >= $1 AND d.dead_lettered_at < $2
    GROUP BY 1, 2
)
(SELECT left(p.tenant, 200) AS tenant, NULL::text AS customer, sum(p.count)::bigint AS count,
        sum(p.not_recovered)::bigint AS not_recovered, count(p.tenant) OVER () AS among
 FROM pairs AS p GROUP BY p.tenant ORDER BY 3 DESC, 1 LIMIT $3)
UNION ALL
(SELECT left(p.tenant, 200), left(p.customer, 200), p.count, p.not_recovered, count(*) OVER ()
 FROM pairs AS p WHERE p.customer IS NOT NULL ORDER BY 3 DESC, 1, 2 LIMIT $3)
ORDER BY count DESC, tenant, customer
