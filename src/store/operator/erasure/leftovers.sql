-- Counts the dead letters and saved rows of purged streams (facts §1.17).
SELECT p.stream_id, count.dead_letters, count.saved_rows, count.old_copies
FROM wh_stream_purge_markers AS p
LEFT JOIN (
    SELECT d.sent_stream_id, count(*) FROM streamless_letters AS d GROUP BY d.sent_stream_id
) AS imported (stream_id, count) ON imported.stream_id = p.stream_id
CROSS JOIN LATERAL (
    SELECT (SELECT count(*) FROM wh_dead_letters AS d WHERE d.stream_id = p.stream_id) + coalesce(imported.count, 0) AS dead_letters,
           (
               SELECT count(*) FROM recorded_items AS i JOIN recorded_operations AS o ON o.operation_id = i.operation_id
               WHERE i.stream_id = p.stream_id AND o.service = $service AND o.action <> 'erase'
                 AND has_images(i)
           ) AS saved_rows,
           (SELECT count(*) FROM old_dead_letters AS d WHERE d.stream_id = p.stream_id) AS old_copies
    OFFSET 0
) AS count
WHERE p.perspective_name = '*'
  AND CASE WHEN $streams::uuid[] IS NULL THEN count.dead_letters + count.saved_rows + count.old_copies > 0
      ELSE p.stream_id = ANY ($streams) END
ORDER BY p.stream_id
