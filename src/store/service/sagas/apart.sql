-- Opens a read-only savepoint for a configured query. It is always rolled back, so the query can neither change
-- anything nor abort our transaction.
SAVEPOINT within;
SET LOCAL transaction_read_only = on
