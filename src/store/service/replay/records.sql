-- needs: whizbang_operator
-- Our own records: goes before every statement that says `with: service/replay/records*.sql`, and is planned as a part of it.
WITH items AS NOT MATERIALIZED (
    SELECT * FROM whizbang_operator.items
), operations AS NOT MATERIALIZED (
    SELECT * FROM whizbang_operator.operations
)
