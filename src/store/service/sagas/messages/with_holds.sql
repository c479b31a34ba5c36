-- Finds those of the sagas that wait for a dead letter which an operator has put on hold. A dead letter belongs to the saga
-- whose id its stream has, and to the one that it names at the path, if there is one.
SELECT DISTINCT d.saga_id
FROM (
    SELECT d.*, owner.saga_id
    FROM wh_dead_letters AS d
    CROSS JOIN LATERAL (
        VALUES (d.stream_id::text), (CASE WHEN $path::text[] IS NOT NULL THEN saga_id_of_letter($path, d) END)
    ) AS owner (saga_id)
    WHERE has_recovery_status(d, 'held') AND (d.operator_notes IS NOT NULL OR is_held_in_library(d)) AND NOT is_projection_item(d)
      AND ($path IS NOT NULL OR d.stream_id = ANY ($streams))
      AND owner.saga_id = ANY ($saga_ids)
    OFFSET 0
) AS d
CROSS JOIN LATERAL letter_postponement_of(d) AS hold
WHERE hold.kind IN ('held', 'held-until-deploy')
