-- needs: whizbang_operator
-- Records the items of an operation that is not about messages.
-- $1 operation  $2 names
INSERT INTO whizbang_operator.items (operation_id, ordinal, named)
SELECT $1, item.place - 1, item.named
FROM unnest($2::text[]) WITH ORDINALITY AS item (named, place)
