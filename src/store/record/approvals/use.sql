-- needs: whizbang_operator
-- Consumes an operation's approval.
-- $1 operation
SELECT whizbang_operator.use_approval($1)
