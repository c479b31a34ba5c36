-- The newest events of these streams that have a given value at a metadata path.
-- $1 streams  $2 limit  $3 path, outermost key first  $4 value
SELECT e.event_id, e.stream_id, e.event_type::text AS event_type, e.version::bigint AS version, e.created_at
  FROM events AS e
 WHERE e.stream_id = ANY ($1) AND e.metadata #>> $3 = $4
 ORDER BY e.created_at DESC, e.event_id DESC
 LIMIT $2
