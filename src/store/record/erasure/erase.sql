-- needs: whizbang_operator
-- Deletes the saved rows of purged streams.
-- $1 the operation that erases  $2 streams
SELECT e.stream_id, e.images FROM whizbang_operator.erase_items($1, $2::uuid[]) AS e
