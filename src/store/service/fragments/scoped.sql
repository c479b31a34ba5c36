-- Gives each dead letter its scope.
, scoped AS NOT MATERIALIZED (
    SELECT d.*, effective.scope
    FROM passing AS d
    CROSS JOIN LATERAL (SELECT dead_letter_scope(d) AS scope OFFSET 0) AS effective
)
