-- needs: wh_service_instances
-- The Whizbang versions that instances report, with null for any that report none.
-- $1 instances
SELECT DISTINCT running.version
FROM (SELECT NULL::text AS library_version) AS absent
CROSS JOIN LATERAL (
    SELECT library_version::text AS version FROM wh_service_instances AS i WHERE i.instance_id = ANY ($1)
) AS running
