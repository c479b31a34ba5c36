-- needs: whizbang_operator
-- Makes ids the members of an operation, portion by portion, in the order in which they were given; what they name shows when
-- their turn comes. With negative ordinals they are noted for order_ids_to_promote.sql.
-- $1 operation  $2 ids  $3 ordinal of the first
INSERT INTO whizbang_operator.members (operation_id, ordinal, id)
SELECT $1, $3::int + given.ordinal::int - 1, given.id
FROM unnest($2::uuid[]) WITH ORDINALITY AS given (id, ordinal)
