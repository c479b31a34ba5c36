-- Reads work rows by id from all three tables.
SELECT outbox_columns(w) FROM outbox_rows AS w WHERE w.message_id = ANY ($ids)
UNION ALL
SELECT inbox_columns(w) FROM inbox_rows_by_id($ids) AS w
UNION ALL
SELECT projection_item_columns(w) FROM perspective_rows AS w WHERE w.event_work_id = ANY ($ids)
