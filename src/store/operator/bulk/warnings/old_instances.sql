-- The instances whose newest dead letter is not of the newest generation. No index helps, so all instances are checked
-- in one scan.
SELECT newest.id
FROM (
    SELECT DISTINCT ON (d.dead_lettered_by) d.dead_lettered_by AS id, d.generation
    FROM wh_dead_letters AS d
    WHERE d.dead_lettered_by = ANY ($instances) AND is_from_build(d)
    ORDER BY d.dead_lettered_by, d.dead_lettered_at DESC
) AS newest
WHERE newest.generation <> $newest_generation
