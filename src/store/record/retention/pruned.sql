-- needs: whizbang_operator
-- That images of an operation were pruned: how many, and last when and by which operation.
-- $1 operation
SELECT p.pruned_by, p.pruned_at, (sum(p.images) OVER ())::bigint AS images
FROM whizbang_operator.pruned AS p
WHERE p.operation_id = $1 AND p.images > 0
ORDER BY p.pruned_at DESC
LIMIT 1
