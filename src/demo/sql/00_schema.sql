-- The comment tells the demo from a real service with the same name. See contents.sql.
CREATE SCHEMA orders;
COMMENT ON SCHEMA orders IS 'The sample incident of `whizbang demo`';
SET search_path = orders;
