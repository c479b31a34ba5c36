-- What is known of a stream apart from its rows; sent together with its lanes.
SELECT
    EXISTS (SELECT FROM wh_active_streams AS a WHERE a.stream_id = $stream)
        OR dead.count > 0 AS is_stream,
    dead.unrecovered AS dead_letters,
    is_large_work_table('wh_inbox') AS large_inbox
FROM (
    SELECT count(*) AS count, count(*) FILTER (WHERE stands_for_message(d)) AS unrecovered
    FROM wh_dead_letters AS d
    WHERE d.stream_id = $stream
) AS dead
