-- Locks the next members of a plan that nobody else is working on. A member is an item that remains to be done. The row
-- lock is the whole claim, and ends with the transaction. Every result row has the first remaining ordinal. If other
-- sessions hold all members in the range, the result is one row with only that ordinal.
--
-- A member is "taken" only if every earlier member of its stream is done or in this claim, because two transactions
-- must not replay parts of one stream at once.
--
-- This uses a range instead of LIMIT. The planner does not know how many members remain, and with LIMIT it would sort
-- them all.
WITH first AS MATERIALIZED (
    SELECT m.ordinal
    FROM whizbang_operator.members AS m
    WHERE m.operation_id = $operation AND m.ordinal >= $from_ordinal AND m.ordinal < $below_ordinal
    ORDER BY m.ordinal
    LIMIT 1
), claimed AS MATERIALIZED (
    -- A member that is named by its message is a work row, and otherwise a dead letter.
    SELECT m.ordinal, m.id, m.stream_id, CASE WHEN m.message_id = m.id THEN m.source_table END AS work_table
    FROM whizbang_operator.members AS m
    WHERE m.operation_id = $operation
      AND m.ordinal >= (SELECT first.ordinal FROM first)
      AND m.ordinal < (SELECT least(first.ordinal::bigint + $ordinal_count, $below_ordinal) FROM first)
    ORDER BY m.ordinal
    FOR UPDATE SKIP LOCKED
), gap AS (
    -- A stream's members are consecutive, so an earlier one can only be missing at a gap in the ordinals.
    SELECT c.ordinal, c.stream_id
    FROM (SELECT c.*, lag(c.ordinal) OVER (ORDER BY c.ordinal) AS previous FROM claimed AS c) AS c
    WHERE c.previous IS DISTINCT FROM c.ordinal - 1 AND c.stream_id IS NOT NULL
), split AS MATERIALIZED (
    -- The streams that have an earlier member outside this claim, and the ordinal from which they must wait for it.
    SELECT g.stream_id, min(g.ordinal) AS ordinal
    FROM gap AS g
    CROSS JOIN LATERAL (
        SELECT m.ordinal, m.stream_id
        FROM whizbang_operator.members AS m
        WHERE m.operation_id = $operation AND m.ordinal < g.ordinal
        ORDER BY m.ordinal DESC
        LIMIT 1
    ) AS earlier
    WHERE earlier.stream_id = g.stream_id AND NOT EXISTS (SELECT FROM claimed AS c WHERE c.ordinal = earlier.ordinal)
    GROUP BY g.stream_id
)
SELECT first.ordinal AS first, c.ordinal, c.id, c.work_table,
       c.ordinal IS NOT NULL AND s.ordinal IS NULL AS taken
FROM first
LEFT JOIN claimed AS c ON true
LEFT JOIN split AS s ON s.stream_id = c.stream_id AND s.ordinal <= c.ordinal
ORDER BY c.ordinal
