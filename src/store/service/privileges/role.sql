-- Who is connected: the role that lacks something.
SELECT current_user::text AS role
