-- needs: wh_perspective_events
-- The unprocessed projection items, with the columns that counts.sql reads.
WITH unprocessed AS NOT MATERIALIZED (
    SELECT w.*, NULL::text AS coalesce_group
    FROM (SELECT NULL::int AS failures) AS absent
    CROSS JOIN LATERAL (
        SELECT w.instance_id, w.lease_expiry, w.scheduled_for, w.status, coalesce(failures, w.attempts) AS tries, w.created_at
        FROM wh_perspective_events AS w
        WHERE w.processed_at IS NULL
    ) AS w
)
