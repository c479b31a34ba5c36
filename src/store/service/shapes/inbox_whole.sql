-- needs: wh_inbox.status
-- lacks: wh_inbox_state
-- Like inbox_parted.sql, for schemas that keep the work state in wh_inbox.
WITH inbox_states AS NOT MATERIALIZED (
    SELECT w.* FROM wh_inbox AS w
), inbox_rows AS NOT MATERIALIZED (
    SELECT w.*, false AS state_missing FROM wh_inbox AS w
)
