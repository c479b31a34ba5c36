-- needs: wh_schema_versions, wh_schema_migrations
-- What this program left when it made the schema, unless a service has migrated it since.
SELECT v.library_version::text AS mark
FROM wh_schema_versions AS v
WHERE v.library_version LIKE 'stand-alone%' AND NOT EXISTS (SELECT FROM wh_schema_migrations)
ORDER BY v.id DESC
LIMIT 1
