-- The streams to which a projection may have applied an event in a period. An event can be applied long after it was
-- stored, and neither of the two records of that is complete: a cursor has only its last time, and the other lasts an hour.
SELECT e.stream_id AS id
FROM wh_event_store AS e
WHERE e.created_at >= $since AND e.created_at <= $until
  AND e.event_type::text = ANY (ARRAY(
      SELECT a.normalized_message_type::text FROM wh_message_associations AS a
      WHERE a.association_type = 'perspective' AND a.target_name = ANY ($projections)))
UNION
SELECT c.stream_id
FROM wh_perspective_cursors AS c
WHERE c.perspective_name = ANY ($projections) AND c.processed_at >= $since AND c.processed_at <= $until
  AND c.last_event_id IS NOT NULL
UNION
SELECT a.stream_id
FROM applied_events AS a
WHERE a.perspective_name = ANY ($projections) AND a.applied_at >= $since AND a.applied_at <= $until
