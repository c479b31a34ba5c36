-- What each of these streams sends once the rows of $released are unparked. A row without a stream counts as its own.
WITH waiting AS (
    SELECT coalesce(w.stream_id, w.message_id) AS lane, w.message_id, w.created_at, w.destination::text,
           w.message_id = ANY ($released) AS is_released, has_long_wait(w) AND NOT has_aside_mark(w) AS is_parked
    FROM outbox_rows AS w
    WHERE is_in_line(w) AND (w.stream_id = ANY ($streams) OR w.message_id = ANY ($streamless))
), judged AS (
    SELECT w.*, (w.is_parked AND NOT w.is_released
                 OR w.created_at > min(w.created_at) FILTER (WHERE w.is_parked AND NOT w.is_released) OVER (PARTITION BY w.lane)
                ) IS TRUE AS is_blocked
    FROM waiting AS w
)
SELECT lane AS id, count(*) FILTER (WHERE NOT is_blocked) AS length,
       -- A row without a destination never reaches the broker.
       coalesce(array_agg(DISTINCT destination) FILTER (WHERE NOT is_blocked AND destination <> ''), '{}') AS destinations,
       coalesce(array_agg(message_id) FILTER (WHERE is_blocked AND is_released), '{}') AS blocked_ids
FROM judged
GROUP BY lane
