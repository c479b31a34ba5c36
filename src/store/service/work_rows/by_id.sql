-- Reads work rows by id from all three tables, and the messages that have left the inbox to wait for a lock.
SELECT outbox_columns(w) FROM outbox_rows AS w WHERE w.message_id = ANY ($ids)
UNION ALL
SELECT inbox_columns(w) FROM inbox_rows_by_id($ids) AS w
UNION ALL
SELECT lock_waiter_columns(w) FROM lock_waiters AS w WHERE w.parked_message_id = ANY ($ids)
UNION ALL
SELECT projection_item_columns(w) FROM perspective_rows AS w WHERE w.event_work_id = ANY ($ids)
