-- needs: wh_schema_versions, wh_schema_migrations
-- The version mark that this program wrote when it created the schema. Returns no row if a service has migrated the
-- schema since.
SELECT v.library_version::text AS mark
FROM wh_schema_versions AS v
WHERE v.library_version LIKE 'stand-alone%' AND NOT EXISTS (SELECT FROM wh_schema_migrations)
ORDER BY v.id DESC
LIMIT 1
