-- Creates the schema that choose_service.sql named. A DO block takes no parameters.
DO $$
BEGIN
    EXECUTE format('CREATE SCHEMA IF NOT EXISTS %I', current_setting('whizbang.schema'));
END $$
