-- The stored events among some messages, each with the work rows of its projections.
SELECT e.event_id, e.event_type::text, e.created_at,
       ARRAY(
           SELECT w.event_work_id FROM perspective_rows AS w
           WHERE w.stream_id = e.stream_id AND w.event_id = e.event_id
       ) AS projections
FROM wh_event_store AS e
WHERE e.event_id = ANY ($messages)
