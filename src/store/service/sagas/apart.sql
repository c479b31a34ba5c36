-- Begins what is taken back at once, whatever comes of it: a query of the configuration within a transaction of ours. It
-- can change nothing, and what it runs into ends with it.
SAVEPOINT within;
SET LOCAL transaction_read_only = on
