-- The rows that are parked in a form that doesn't hold their stream from 0.8901.0 on. Before that, only an unstored
-- event holds the inbox, and it still does afterwards.
SELECT w.id
FROM work AS w
WHERE w.scheduled_for = 'infinity' AND w.processed_at IS NULL AND NOT has_aside_mark(w) AND w.stream_id <> nil_uuid()
  AND CASE w.name WHEN 'inbox' THEN if_only_failures_hold(true, false) WHEN 'perspective' THEN has_failed_bit(w) ELSE true END
LIMIT $limit
