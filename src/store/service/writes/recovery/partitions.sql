-- The partitions that the service assigned to streams, and the underlying hashes. Skips partition 0, which earlier
-- recoveries assigned to every message.
SELECT stream.partition_number, compute_partition(stream.id, 2147483647) AS hash
FROM (
    (SELECT a.stream_id AS id, a.partition_number FROM wh_active_streams AS a WHERE a.partition_number > 0 LIMIT 50)
    UNION
    (SELECT w.stream_id, w.partition_number FROM outbox_rows AS w WHERE w.partition_number > 0 AND w.stream_id IS NOT NULL LIMIT 50)
    UNION
    (SELECT w.stream_id, w.partition_number FROM perspective_rows AS w WHERE w.partition_number > 0 LIMIT 50)
) AS stream
