-- needs: wh_dead_letters
-- The messages for evidence.sql: dead letters that are about to be imported.
-- $1 lines
WITH message AS (
    SELECT d.* FROM unnest($1::text[]) AS l (line) CROSS JOIN LATERAL json_populate_record(NULL::wh_dead_letters, l.line::json) AS d
)
