-- needs: wh_active_streams, wh_service_instances
-- Lists the instances, alive or not, that hold an unexpired stream lease.
SELECT i.instance_id
FROM wh_service_instances AS i
WHERE EXISTS (SELECT FROM wh_active_streams AS a WHERE a.assigned_instance_id = i.instance_id AND a.lease_expiry > now())
