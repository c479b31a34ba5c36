-- When these streams were purged. A marker for one projection is no purge of the stream (facts §1.17).
-- $1 streams
SELECT p.stream_id, p.purged_at FROM purge_markers AS p WHERE p.stream_id = ANY ($1) AND p.perspective_name = '*'
