-- needs: wh_dead_letters, wh_event_store
-- with: service/dead_letters/passing.sql
-- Counts dead letters by tenant, or returns the tenant of each given one. The scope comes from the dead letter, the
-- last current hop of its message, or a projection's event (facts §3.6). A message without a scope has no tenant.
-- $18 ids to return individually (null: count all)
SELECT CASE WHEN $18::uuid[] IS NOT NULL THEN d.dead_letter_id END AS id, effective.scope ->> 't' AS tenant,
       count(*) AS count, min(d.dead_lettered_at) AS oldest, max(d.dead_lettered_at) AS newest
FROM passing AS d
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
) AS effective
WHERE $18::uuid[] IS NULL OR d.dead_letter_id = ANY ($18)
GROUP BY 1, 2
