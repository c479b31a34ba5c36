-- needs: wh_dead_letters, wh_service_instances
-- Like generation.sql for a shared table (era B), using only dead letters moved by this service's instances.
SELECT d.generation FROM wh_dead_letters AS d
WHERE d.dead_lettered_by IN (SELECT i.instance_id FROM wh_service_instances AS i)
  AND d.generation <> 'whizbang/event-store-copy'
ORDER BY d.dead_letter_id DESC LIMIT 1
