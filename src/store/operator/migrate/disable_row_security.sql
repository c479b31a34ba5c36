-- Migration 19 enables row-level security if the database has several services. That makes pg_dump fail for most roles,
-- so it stays off until a DBA enables it.
ALTER TABLE whizbang_operator.items DISABLE ROW LEVEL SECURITY
