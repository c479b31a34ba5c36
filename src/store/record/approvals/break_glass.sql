-- needs: whizbang_operator
-- Lets an operation proceed without its required approval. Our schema marks it permanently.
-- $1 operation
UPDATE whizbang_operator.operations AS o SET
    glass_broken_at = clock_timestamp(),
    state = CASE o.state WHEN 'awaiting-approval' THEN 'planned' ELSE o.state END
WHERE o.operation_id = $1 AND o.glass_broken_at IS NULL
