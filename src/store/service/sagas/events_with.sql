-- with: service/shapes/events_*.sql
-- The newest events of streams with a text at a place in their metadata.
-- $1 streams  $2 limit  $3 keys from the outermost  $4 the text
SELECT e.event_id, e.stream_id, e.event_type::text AS event_type, e.version::bigint AS version, e.created_at
  FROM events AS e
 WHERE e.stream_id = ANY ($1) AND e.metadata #>> $3 = $4
 ORDER BY e.created_at DESC, e.event_id DESC
 LIMIT $2
