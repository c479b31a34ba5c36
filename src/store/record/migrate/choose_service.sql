-- Stores the name of the stand-alone schema for create_service.sql and enter_service.sql.
-- $1 schema
SELECT set_config('whizbang.schema', $1, true)
