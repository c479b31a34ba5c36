-- needs: wh_inbox.status
-- lacks: wh_inbox_state
-- The inbox where wh_inbox says of each row how it stands; see inbox_parted.sql.
WITH inbox_states AS NOT MATERIALIZED (
    SELECT w.* FROM wh_inbox AS w
), inbox_rows AS NOT MATERIALIZED (
    SELECT w.*, false AS state_missing FROM wh_inbox AS w
)
