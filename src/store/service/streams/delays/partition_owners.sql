-- Finds the owners of these rows' partitions, if the service uses the ownership map (facts §4). A partition missing
-- from the map has no owner.
SELECT row.id, p.owner_instance_id AS instance_id,
       CASE WHEN p.next_owner_instance_id IS NOT NULL THEN p.handover_deadline END AS handover_deadline
FROM (
    SELECT w.message_id AS id, w.partition_number FROM outbox_rows AS w WHERE w.message_id = ANY ($ids)
    UNION
    SELECT s.message_id, s.partition_number FROM inbox_states AS s WHERE s.message_id = ANY ($ids)
    UNION
    SELECT e.event_work_id, e.partition_number FROM perspective_rows AS e WHERE e.event_work_id = ANY ($ids)
) AS row
LEFT JOIN wh_partition_ownership AS p ON p.partition_number = row.partition_number
WHERE row.partition_number IS NOT NULL AND uses_partition_map()
