-- The types or the tenants of some rows of one work table. The type of a projection item is the projection's name.
SELECT CASE WHEN $wants_tenants THEN w.scope ->> 't' ELSE w.message_type::text END AS name
FROM outbox_rows AS w
WHERE $table::text = 'outbox' AND w.message_id = ANY ($ids)
UNION
SELECT CASE WHEN $wants_tenants THEN w.scope ->> 't' ELSE w.message_type::text END
FROM inbox_rows AS w
WHERE $table = 'inbox' AND w.message_id = ANY ($ids)
UNION
SELECT CASE WHEN $wants_tenants THEN (SELECT e.scope ->> 't' FROM event_rows AS e WHERE e.event_id = w.event_id)
            ELSE w.perspective_name::text END
FROM perspective_rows AS w
WHERE $table = 'perspective' AND w.event_work_id = ANY ($ids)
