-- A colleague with the same rights, who can approve the operator's changes.
DO $$ BEGIN
    IF NOT EXISTS (SELECT FROM pg_roles WHERE rolname = 'hana') THEN CREATE ROLE hana LOGIN IN ROLE postgres; END IF;
END $$
