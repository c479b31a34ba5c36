-- The streams that have a parked row in the outbox or the inbox, with each `stream park` that still stands on such a row.
SELECT DISTINCT w.stream_id, park.postponement
FROM (
    (SELECT 'outbox' AS source_table, w.message_id, w.stream_id FROM outbox_rows AS w
     WHERE w.stream_id = ANY ($streams) AND is_in_line(w) AND is_parked(w)
     ORDER BY w.stream_id)
    UNION ALL
    (SELECT 'inbox', w.message_id, w.stream_id FROM inbox_states AS w
     WHERE w.stream_id = ANY ($streams) AND w.processed_at IS NULL AND is_parked(w)
     ORDER BY w.stream_id)
) AS w
LEFT JOIN LATERAL (
    SELECT jsonb_build_object('kind', c.kind, 'until', c.until, 'actor', c.actor, 'role', c.role, 'reason', c.reason,
                              'decided_at', NULL) AS postponement
    FROM (SELECT * FROM schedule_changes AS c WHERE c.message_id = w.message_id AND c.service = $service OFFSET 0) AS c
    WHERE c.source_table = w.source_table AND c.kind = 'parked' AND c.is_standing
      AND (SELECT o.selection ? 'quarantine' FROM recorded_operations AS o WHERE o.operation_id = c.operation_id)
) AS park ON true
