-- An empty stand-in for records.sql, used before our schema exists.
WITH items AS (
    SELECT NULL::uuid AS operation_id, NULL::int AS ordinal, NULL::uuid AS dead_letter_id, NULL::text AS result,
           NULL::uuid AS stream_id, NULL::jsonb AS before, NULL::jsonb AS after
    WHERE false
), operations AS (
    SELECT NULL::uuid AS operation_id, NULL::text AS action, NULL::text AS service WHERE false
)
