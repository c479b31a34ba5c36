-- needs: wh_service_instances
-- The versions of Whizbang that instances say they run; null where one does not say it.
-- $1 instances
SELECT DISTINCT running.version
FROM (SELECT NULL::text AS library_version) AS absent
CROSS JOIN LATERAL (
    SELECT library_version::text AS version FROM wh_service_instances AS i WHERE i.instance_id = ANY ($1)
) AS running
