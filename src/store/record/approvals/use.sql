-- needs: whizbang_operator
-- $1 operation
SELECT whizbang_operator.use_approval($1)
