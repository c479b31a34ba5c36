-- needs: wh_outbox
-- The unprocessed outbox rows, with the columns that counts.sql reads.
WITH unprocessed AS NOT MATERIALIZED (
    SELECT w.*
    FROM (SELECT NULL::text AS coalesce_group) AS absent
    CROSS JOIN LATERAL (
        SELECT w.instance_id, w.lease_expiry, w.scheduled_for, w.status, w.attempts AS tries, w.created_at, coalesce_group
        FROM wh_outbox AS w
        WHERE w.processed_at IS NULL
    ) AS w
)
