-- The current role, to name in suggested GRANT statements.
SELECT current_user::text AS role
