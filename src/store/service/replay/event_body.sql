-- with: service/shapes/events_*.sql
-- Which of these events have a whole message as their body. Without its envelope nobody could receive it
-- (facts §3.6).
-- $1 events
SELECT e.event_id AS id FROM events AS e WHERE e.event_id = ANY ($1) AND jsonb_typeof(e.event_data -> 'h') = 'array'
