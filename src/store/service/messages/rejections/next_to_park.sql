-- The outbox row that follows each of these ones in its stream, unless it has a park of its own that never ends.
SELECT DISTINCT next.message_id AS id
FROM outbox_rows AS head
CROSS JOIN LATERAL (
    SELECT * FROM outbox_rows AS w
    WHERE w.stream_id = head.stream_id AND is_in_line(w) AND w.message_id <> ALL ($ids) AND NOT is_timer(w)
      AND outbox_place(w) >= outbox_place(head) AND (outbox_order_columns(w)) > (outbox_order_columns(head))
    ORDER BY outbox_order_columns(w)
    LIMIT 1
) AS next
WHERE head.message_id = ANY ($ids) AND (is_parked(next) AND outbox_row_blocks(next)) IS NOT TRUE
