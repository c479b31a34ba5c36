-- The versions of the library that the service has recorded, the latest first (facts §0).
--
-- A start writes no row to wh_schema_versions if no migration has changed, or if that version has run before. So the
-- instances are asked too, although older ones have no such column.
SELECT recorded.version
FROM (
    SELECT v.library_version::text AS version, v.applied_at AS at, v.id FROM wh_schema_versions AS v
    UNION ALL
    SELECT instance.*
    FROM (SELECT NULL::text AS library_version) AS absent
    CROSS JOIN LATERAL (SELECT library_version::text, i.started_at, 0 FROM wh_service_instances AS i) AS instance
) AS recorded
WHERE recorded.version IS NOT NULL
GROUP BY recorded.version
ORDER BY max(recorded.at) DESC, max(recorded.id) DESC
