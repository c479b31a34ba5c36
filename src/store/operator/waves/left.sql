-- Defines `waves_left`: the streams that have later waves, each with the replay that has last requeued messages there.
-- Waves that are overdue count too, because the service would send them together.
WITH waves_left AS NOT MATERIALIZED (
    SELECT waiting.stream_id, waiting.count, replay.operation_id
    FROM (
        SELECT w.stream_id, count(*) AS count
        FROM outbox_rows AS w
        WHERE w.scheduled_for BETWEEN now() - interval '7 days' AND now() + longest_wave_wait() AND w.processed_at IS NULL
          AND is_in_wave(w) AND ($stream::uuid IS NULL OR w.stream_id = $stream)
        GROUP BY w.stream_id
    ) AS waiting
    CROSS JOIN LATERAL (
        SELECT i.operation_id
        FROM (SELECT * FROM readable_items AS i WHERE i.stream_id = waiting.stream_id OFFSET 0) AS i
        WHERE i.after ? 'in_waves_since'
        ORDER BY (i.after ->> 'in_waves_since')::timestamptz DESC
        LIMIT 1
    ) AS replay
)
