-- needs: function wh_instance_may_claim
-- Lists the instances that the service gives no work, whether or not they are alive (facts §1.7).
SELECT i.instance_id, i.lifecycle_phase::text AS phase, i.startup_stage::int AS stage
FROM wh_service_instances AS i
WHERE NOT wh_instance_may_claim(i)
