-- The outbox in the terms of the claim's window (facts §16.6). A row waits for those of its stream and projection that
-- have a lower `place`. The window holds the first rows that want a place, by `urgency` and `place`.
--
-- Rows with an expired lease have a window of their own, and so don't count.
--
-- `index_prefix` is null in all rows that want a place. Sorting by it first lets the planner take their order from
-- idx_outbox_held_arrival, which every release with a window has.
SELECT w.message_id AS id, w.stream_id, '' AS perspective_name, w.created_at AS place, 0 AS urgency, w.created_at,
       w.scheduled_for, w.instance_id, w.lease_expiry, w.processed_at, w.status, w.emission_position,
       w.instance_id IS NULL AND is_due(w) AS wants_place, w.instance_id AS index_prefix
FROM outbox_rows AS w
WHERE is_in_line(w)
