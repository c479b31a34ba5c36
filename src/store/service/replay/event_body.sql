-- Finds the events whose body is a complete message. A body without its envelope cannot be received (facts §3.6).
-- $1 events
SELECT e.event_id AS id FROM events AS e WHERE e.event_id = ANY ($1) AND jsonb_typeof(e.event_data -> 'h') = 'array'
