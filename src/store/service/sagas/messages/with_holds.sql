-- Finds those of the sagas that wait for a dead letter which an operator has put on hold. Without a path, the id of a saga
-- is that of its stream.
SELECT DISTINCT d.saga_id
FROM (
    SELECT *
    FROM (
        SELECT d.*, CASE WHEN $path::text[] IS NULL THEN d.stream_id::text ELSE saga_id_of_letter($path, d) END AS saga_id
        FROM wh_dead_letters AS d
        WHERE has_status(d, 'held') AND d.operator_notes IS NOT NULL AND NOT is_projection_item(d)
          AND ($path IS NOT NULL OR d.stream_id = ANY ($streams))
    ) AS held
    WHERE held.saga_id = ANY ($saga_ids)
    OFFSET 0
) AS d
CROSS JOIN LATERAL letter_postponement_of(d) AS hold
WHERE hold.kind IN ('held', 'held-until-deploy')
