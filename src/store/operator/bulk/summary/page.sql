-- A page of an operation's members. This uses a range instead of LIMIT. The planner does not know how many members
-- there are, and with LIMIT it would sort them all.
-- $1 operation  $2 from this ordinal on  $3 how many ordinals
WITH first AS MATERIALIZED (
    SELECT m.ordinal
    FROM whizbang_operator.members AS m
    WHERE m.operation_id = $1 AND m.ordinal >= $2
    ORDER BY m.ordinal
    LIMIT 1
)
SELECT m.ordinal, m.id, CASE WHEN m.message_id = m.id THEN m.source_table END AS work_table
FROM whizbang_operator.members AS m
WHERE m.operation_id = $1
  AND m.ordinal >= (SELECT first.ordinal FROM first) AND m.ordinal < (SELECT first.ordinal + $3 FROM first)
ORDER BY m.ordinal
