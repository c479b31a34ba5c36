-- Restores the search_path after look_into.sql.
-- $1 the previous path
SELECT set_config('search_path', $1, true) AS path
