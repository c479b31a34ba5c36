-- Clears and returns the saved state of reserved members. The range is for the planner, which does not know how many
-- members there are and would otherwise read them all.
WITH mine AS MATERIALIZED (
    SELECT m.ordinal, m.id, m.reserved
    FROM whizbang_operator.members AS m
    WHERE m.operation_id = $operation AND m.reserved IS NOT NULL
      AND ($ordinals::int[] IS NULL OR m.ordinal = ANY ($ordinals))
      AND m.ordinal >= (SELECT coalesce(min(given.ordinal), -2147483648) FROM unnest($ordinals) AS given (ordinal))
      AND m.ordinal <= (SELECT coalesce(max(given.ordinal), 2147483647) FROM unnest($ordinals) AS given (ordinal))
    ORDER BY m.ordinal
    LIMIT $limit
    FOR UPDATE
), forgotten AS (
    UPDATE whizbang_operator.members AS m SET reserved = NULL
    WHERE m.operation_id = $operation AND m.ordinal = ANY (ARRAY(SELECT mine.ordinal FROM mine))
      AND m.ordinal >= (SELECT min(mine.ordinal) FROM mine) AND m.ordinal <= (SELECT max(mine.ordinal) FROM mine)
)
SELECT mine.id, mine.reserved FROM mine
