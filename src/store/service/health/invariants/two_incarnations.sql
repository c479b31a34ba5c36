-- Finds messages that the service could still run from more than one dead letter. Dead letters that are held
-- indefinitely do not count: they run only through a replay, which warns about the others. Since Whizbang 0.2624
-- the service itself holds older dead letters that way (facts §1.9).
SELECT d.source_id::text AS key,
       jsonb_build_object(
           'source_table', d.source_table, 'dead_letter_ids', jsonb_agg(d.dead_letter_id ORDER BY d.dead_letter_id)
       ) AS details
FROM wh_dead_letters AS d
WHERE NOT is_finished(d) AND NOT has_operator_decision(d)
GROUP BY d.source_table, d.source_id
HAVING count(*) > 1
LIMIT $limit
