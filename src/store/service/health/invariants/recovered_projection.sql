-- Finds recovered projection dead letters with no work row, no later dead letter and no cursor activity that could
-- account for them. Those recovered in the last 5 minutes may still be in flight. The sink for collective events has no
-- cursor.
SELECT d.source_id::text AS key,
       jsonb_build_object(
           'dead_letter_id', d.dead_letter_id, 'stream_id', d.stream_id, 'perspective_name', d.perspective_name,
           'event_id', named.event_id, 'recovered_at', d.recovered_at,
           'event_there', e.event_id IS NOT NULL,
           'why', 'gone, and the cursor of the projection has not passed the event since'
       ) AS details
FROM wh_dead_letters AS d
CROSS JOIN LATERAL (
    SELECT try_uuid(d.envelope ->> 'event_id') AS event_id
) AS named
LEFT JOIN wh_event_store AS e ON e.event_id = named.event_id
WHERE d.recovered_at < now() - interval '5 minutes' AND is_projection_item(d)
  AND NOT is_collective(d)
  AND NOT EXISTS (SELECT FROM perspective_rows AS w WHERE w.event_work_id = d.source_id)
  AND NOT EXISTS (
      SELECT FROM perspective_rows AS w
      WHERE w.stream_id = d.stream_id AND w.perspective_name = d.perspective_name
        AND w.event_id = named.event_id)
  AND NOT EXISTS (
      SELECT FROM wh_dead_letters AS later
      WHERE later.source_id = d.source_id AND later.dead_letter_id <> d.dead_letter_id
        AND later.dead_lettered_at >= d.dead_lettered_at)
  AND NOT EXISTS (
      SELECT FROM wh_perspective_cursors AS c
      LEFT JOIN wh_event_store AS last ON last.event_id = c.last_event_id
      WHERE c.stream_id = d.stream_id AND c.perspective_name = d.perspective_name
        AND (must_rewind(c)
             OR c.processed_at >= d.recovered_at
                AND (e.event_id IS NULL OR last.event_id IS NULL OR last.version >= e.version)))
LIMIT $limit
