-- Counts each instance's partitions and overdue handovers, if the service uses the ownership map (facts §4).
SELECT p.owner_instance_id AS instance_id, count(*) AS count, min(p.partition_number) AS first,
       count(*) FILTER (WHERE p.next_owner_instance_id IS NOT NULL AND p.handover_deadline < now()) AS overdue
FROM wh_partition_ownership AS p
WHERE uses_partition_map()
GROUP BY p.owner_instance_id
ORDER BY first
