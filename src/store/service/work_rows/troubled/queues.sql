-- The unprocessed rows of each queue. One waits for those of its stream and `line` that have a lower `place`.
WITH outbox AS NOT MATERIALIZED (
    SELECT 'wh_outbox' AS source_table, w.message_id, w.stream_id, w.created_at, w.attempts,
           CASE WHEN is_in_line(w) THEN '' END AS line, outbox_place(w) AS place, message_lets_pass(w) AS lets_pass,
           has_own_wait(w) AS has_own_wait, trouble_of(w, 'wh_outbox', w.message_id, w.attempts) AS trouble
    FROM outbox_rows AS w
    WHERE w.processed_at IS NULL
), inbox AS NOT MATERIALIZED (
    SELECT 'wh_inbox' AS source_table, w.message_id, w.stream_id, w.received_at AS created_at, w.attempts,
           inbox_line_of(w) AS line, ROW(w.received_at, w.message_id) AS place, inbox_row_lets_pass(w) AS lets_pass,
           has_own_wait(w) AS has_own_wait, trouble_of(w, 'wh_inbox', w.message_id, w.attempts) AS trouble
    FROM inbox_rows AS w
    WHERE w.processed_at IS NULL
), item AS NOT MATERIALIZED (
    SELECT 'wh_perspective_events' AS source_table, w.event_work_id AS message_id, w.stream_id, w.created_at, w.attempts,
           w.perspective_name AS line, item_place(w) AS place, item_lets_pass(w) AS lets_pass,
           has_own_wait(w) AS has_own_wait, trouble_of(w, 'wh_perspective_events', w.event_work_id, w.tries) AS trouble
    FROM perspective_rows AS w
    WHERE w.processed_at IS NULL
)
