-- needs: wh_instance_evictions
-- Finds which of these instances were evicted from this service.
-- $1 instances
SELECT e.instance_id AS id FROM wh_instance_evictions AS e WHERE e.instance_id = ANY ($1)
