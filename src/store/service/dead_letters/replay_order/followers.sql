-- What outbox_neighbours.sql says about the rows behind each message, without the rest.
SELECT m.id, min(w.created_at) AS earliest,
       count(w.message_id) FILTER (WHERE is_unleased(w)) AS unclaimed_count
FROM unnest($messages::uuid[], $streams::uuid[]) AS m (id, stream_id)
LEFT JOIN (
    SELECT w.stream_id, w.message_id, w.created_at, w.instance_id, w.lease_expiry
    FROM outbox_rows AS w
    WHERE w.stream_id = ANY ($streams) AND is_in_line(w)
    UNION ALL
    SELECT w.stream_id, w.message_id, w.created_at, w.instance_id, w.lease_expiry
    FROM outbox_rows AS w
    WHERE w.stream_id = ANY ($streams) AND w.processed_at IS NULL AND w.scheduled_for IS NOT NULL
      AND w.coalesce_group IS NOT NULL
) AS w ON w.stream_id = m.stream_id AND w.message_id > m.id
GROUP BY m.id
