-- Whether one of these rows has been neither changed nor locked since the snapshot was taken. The snapshot hides a
-- worker's claim, but not the transaction id that the claim leaves in `xmax`.
SELECT EXISTS (
    SELECT FROM {table} AS w
    WHERE w.{key} = ANY ($ids) AND age(w.xmax) > age(pg_snapshot_xmin(pg_current_snapshot())::xid)
)
