-- The smoke test runs as a role that only owns its database.
CREATE ROLE smoke LOGIN PASSWORD 'smoke';
CREATE DATABASE smoke OWNER smoke;
