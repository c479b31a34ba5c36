-- needs: whizbang_operator
-- Appends an operation's record to the audit chain.
-- $1 operation
SELECT whizbang_operator.append_audit($1) AS sequence
