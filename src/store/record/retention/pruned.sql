-- needs: whizbang_operator
-- How many of an operation's images were pruned, and the time and operation of the latest prune.
-- $1 operation
SELECT p.pruned_by, p.pruned_at, (sum(p.images) OVER ())::bigint AS images
FROM whizbang_operator.pruned AS p
WHERE p.operation_id = $1 AND p.images > 0
ORDER BY p.pruned_at DESC
LIMIT 1
