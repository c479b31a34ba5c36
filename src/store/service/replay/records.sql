-- needs: whizbang_operator
-- Exposes our own record. This CTE is prepended to statements that name it in their `with:` header, and is planned with
-- them.
WITH items AS NOT MATERIALIZED (
    SELECT * FROM whizbang_operator.items
), operations AS NOT MATERIALIZED (
    SELECT * FROM whizbang_operator.operations
)
