-- The outbox in the terms of the claim's window (facts §16.6). A row waits for the postponed rows of its stream and
-- `line` that have a lower `place`, unless they let it pass. The window holds the first rows that want a place, by
-- `urgency` and `arrival`. The rows of one store call share their arrival.
--
-- Rows with an expired lease have a window of their own, and so don't count.
--
-- `index_prefix` is null in all rows that want a place. Sorting by it first lets the planner take their order from
-- idx_outbox_held_arrival, which every release with a window has.
SELECT w.message_id AS id, w.stream_id, '' AS line, outbox_place(w) AS place, 0 AS urgency, w.created_at AS arrival,
       w.created_at, w.emission_position, queue_state_columns(w), message_lets_pass(w) AS lets_pass,
       w.instance_id IS NULL AND is_due(w) AS wants_place, w.instance_id AS index_prefix
FROM outbox_rows AS w
WHERE is_in_line(w)
