-- with: service/work_rows/passing_*.sql
-- The rows of one work table that belong to a schedule and are parked for ever, with the key of their case: whether they may
-- run once only is judged by their metadata.
SELECT concat(md5(left(p.error, 4000)), ' ', p.failure_reason, ' ', p.tries, ' ',
              coalesce(p.message_type, p.perspective_name)) AS key,
       p.message_id AS id, p.source_table, p.metadata
FROM passing AS p
WHERE p.scheduled_for = 'infinity' AND p.metadata::text ILIKE '%scheduleid%'
