-- needs: whizbang_operator
-- Ends an operation that is not to be gone on with; what was not done is said to be cancelled.
-- $1 operation
SELECT whizbang_operator.leave_undone($1, 'cancelled', 'the operation was cancelled before it came to this')
