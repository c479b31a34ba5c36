-- needs: whizbang_operator
-- Ends an operation and marks its remaining members as cancelled.
-- $1 operation
SELECT whizbang_operator.leave_undone($1, 'cancelled', 'the operation was cancelled before it came to this')
