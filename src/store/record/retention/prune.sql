-- needs: whizbang_operator
-- Prunes the row images of parts of operations.
-- $1 the operation that prunes  $2 minimum seconds since the pruned operations ended
-- $3 operations  $4 their chunks (one entry per part in both)
-- $5 operations of items whose images stay  $6 their ordinals
SELECT p.operation_id, p.chunk, p.images, p.kept, p.refused
FROM whizbang_operator.prune_items($1, make_interval(secs => $2), $3::uuid[], $4::int[], $5::uuid[], $6::int[]) AS p
