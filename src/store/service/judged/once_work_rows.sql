-- with: service/work_rows/passing_*.sql
-- Lists one work table's schedule occurrences that are parked forever, with their case keys. The caller checks their
-- metadata for an at-most-once guarantee.
SELECT concat(md5(left(p.error, 4000)), ' ', p.failure_reason, ' ', p.tries, ' ',
              coalesce(p.message_type, p.perspective_name)) AS key,
       p.message_id AS id, p.source_table, p.metadata
FROM passing AS p
WHERE p.scheduled_for = 'infinity' AND p.metadata::text ILIKE '%scheduleid%'
