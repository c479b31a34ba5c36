-- Clears and returns the saved state of reserved members. The range is for the planner, which does not know how many
-- members there are and would otherwise read them all.
-- $1 operation  $2 these ordinals (null: as many as the limit says)  $3 limit
WITH mine AS MATERIALIZED (
    SELECT m.ordinal, m.id, m.reserved
    FROM whizbang_operator.members AS m
    WHERE m.operation_id = $1 AND m.reserved IS NOT NULL AND ($2::int[] IS NULL OR m.ordinal = ANY ($2))
      AND m.ordinal >= (SELECT coalesce(min(given.ordinal), -2147483648) FROM unnest($2) AS given (ordinal))
      AND m.ordinal <= (SELECT coalesce(max(given.ordinal), 2147483647) FROM unnest($2) AS given (ordinal))
    ORDER BY m.ordinal
    LIMIT $3
    FOR UPDATE
), forgotten AS (
    UPDATE whizbang_operator.members AS m SET reserved = NULL
    WHERE m.operation_id = $1 AND m.ordinal = ANY (ARRAY(SELECT mine.ordinal FROM mine))
      AND m.ordinal >= (SELECT min(mine.ordinal) FROM mine) AND m.ordinal <= (SELECT max(mine.ordinal) FROM mine)
)
SELECT mine.id, mine.reserved FROM mine
