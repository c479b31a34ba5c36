-- needs: wh_event_store
-- The newest events of streams.
-- $1 streams  $2 limit
SELECT e.event_id, e.stream_id, e.event_type::text AS event_type, e.version::bigint AS version, e.created_at
  FROM wh_event_store AS e
 WHERE e.stream_id = ANY ($1)
 ORDER BY e.created_at DESC, e.event_id DESC
 LIMIT $2
