-- The waiting messages and the open outbox dead letters of these streams. A row without a stream counts as its own. A
-- message without a destination never reaches the broker.
WITH lane AS MATERIALIZED (
    SELECT coalesce(w.stream_id, w.message_id) AS id, count(*) AS length,
           array_agg(DISTINCT w.destination::text) FILTER (WHERE w.destination <> '') AS destinations,
           bool_or(has_long_wait(w) AND NOT has_aside_mark(w) AND NOT w.message_id = ANY ($protected)) AS has_other_park
    FROM outbox_rows AS w
    WHERE is_in_line(w) AND (w.stream_id = ANY ($streams) OR w.message_id = ANY ($streamless))
    GROUP BY 1
)
SELECT lane.id, lane.length, coalesce(lane.destinations, '{}') AS destinations, lane.has_other_park,
       coalesce(dead.ids, '{}') AS dead_letter_ids, coalesce(dead.destinations, '{}') AS dead_letter_destinations,
       dead.withheld_ids[1] AS withheld_letter_id
FROM lane
CROSS JOIN LATERAL (
    SELECT array_agg(d.dead_letter_id ORDER BY d.dead_lettered_at) AS ids,
           array_agg(DISTINCT d.destination::text) FILTER (WHERE d.destination <> '') AS destinations,
           -- The hold that the check `rejected-retries` suggests lasts only until the fix.
           array_agg(d.dead_letter_id) FILTER (WHERE EXISTS (SELECT FROM letter_postponement_of(d) AS found) AND NOT EXISTS (
               SELECT FROM last_decision_on(d) AS decision CROSS JOIN LATERAL operation_of(decision) AS o
               WHERE o.selection -> 'filter' = '{"table": ["outbox"], "status": ["will-be-retried"]}'
           )) AS withheld_ids
    FROM (SELECT * FROM wh_dead_letters AS d WHERE d.stream_id = lane.id OFFSET 0) AS d
    WHERE d.source_table = 'wh_outbox' AND is_open(d) AND stands_for_message(d) AND NOT is_back_in_queue(d)
) AS dead
