-- needs: whizbang_operator
-- Stores a batch of ids as members, in the given order. They are resolved when their turn comes. Negative ordinals
-- stage them for order_ids_to_promote.sql.
-- $1 operation  $2 ids  $3 ordinal of the first
INSERT INTO whizbang_operator.members (operation_id, ordinal, id)
SELECT $1, $3::int + given.ordinal::int - 1, given.id
FROM unnest($2::uuid[]) WITH ORDINALITY AS given (id, ordinal)
