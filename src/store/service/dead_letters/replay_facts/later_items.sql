-- For each dead projection item, checks whether a later item is waiting or being processed by a live instance.
SELECT
    d.dead_letter_id,
    coalesce(bool_or(w.instance_id = ANY ($live_instances) AND coalesce(w.lease_expiry, 'infinity') >= now()), false)
        AS has_live_lease,
    count(w.event_work_id) > 0 AS has_waiting_row
FROM unnest($dead_letters::uuid[], $events::uuid[]) AS asked (dead_letter_id, event_id)
JOIN wh_dead_letters AS d ON d.dead_letter_id = asked.dead_letter_id
LEFT JOIN LATERAL (
    SELECT * FROM perspective_rows AS w
    WHERE w.stream_id = d.stream_id
      AND w.perspective_name = projection_of(d)
      AND coalesce(
          (
              SELECT later.version > own.version FROM event_rows AS later JOIN event_rows AS own ON own.event_id = asked.event_id
              WHERE orders_by_version() AND later.event_id = w.event_id
          ),
          w.event_id > asked.event_id
      )
      AND w.processed_at IS NULL
    OFFSET 0
) AS w ON true
WHERE is_projection_item(d)
GROUP BY d.dead_letter_id
