-- The messages that have been sent to test the broker since the first of these operations began, oldest first. They are the
-- trials, and the replays in the parked streams. A trial ends the park of the one before it in its stream, so those in
-- $tried_streams count for a day longer. A trial is current unless more rejected messages have been parked since.
WITH first AS MATERIALIZED (
    SELECT min(o.started_at) AS started_at FROM readable_operations AS o WHERE o.operation_id = ANY ($operations)
), recent AS MATERIALIZED (
    SELECT o.*, o.started_at >= first.started_at AS is_since_first
    FROM readable_operations AS o, first
    WHERE o.service = $service AND o.action IN ('park', 'replay') AND o.done > 0
      AND o.started_at >= (SELECT first.started_at - interval '1 day' FROM first)
)
SELECT o.operation_id, i.message_id, i.stream_id, nullif(i.before ->> 'destination', '') AS destination,
       is_step_of_trial(o)
           AND NOT EXISTS (SELECT FROM recent AS park WHERE is_park_of_rejected(park) AND park.started_at > o.started_at) AS is_current,
       EXISTS (SELECT FROM outbox_rows AS w WHERE w.message_id = i.message_id AND is_in_line(w)) AS is_queued
FROM recent AS o
JOIN readable_items AS i ON i.operation_id = o.operation_id
WHERE o.action = 'replay' AND i.result = 'done' AND i.source_table = 'outbox'
  AND CASE WHEN is_step_of_trial(o) THEN o.is_since_first OR i.stream_id = ANY ($tried_streams)
           ELSE o.is_since_first AND i.stream_id = ANY ($parked_streams) END
ORDER BY o.started_at, i.ordinal
