-- For dead letters that were requeued before, whatever their status now, returns whether the message is still waiting
-- or running. If it is not, and there is no newer dead letter, it has probably run (facts §7).
SELECT d.dead_letter_id AS id, row.names_it AS in_work
FROM wh_dead_letters AS d
CROSS JOIN LATERAL (
    SELECT w.message_id IS NOT NULL AS there, coalesce(w.recovered_from = d.dead_letter_id, false) AS names_it
    FROM (SELECT) AS one
    LEFT JOIN LATERAL (
        SELECT w.message_id, w.recovered_from_dead_letter_id AS recovered_from
        FROM outbox_rows AS w WHERE d.source_table = 'wh_outbox' AND w.message_id = d.source_id
        UNION ALL
        SELECT w.message_id, w.recovered_from_dead_letter_id
        FROM inbox_states AS w WHERE is_received(d) AND w.message_id = d.source_id
        UNION ALL
        SELECT w.parked_message_id, try_uuid(w.parked_message #>> '{inbox_state,recovered_from_dead_letter_id}')
        FROM lock_waiters AS w WHERE is_received(d) AND w.parked_message_id = d.source_id
        UNION ALL
        SELECT w.event_work_id, w.recovered_from_dead_letter_id
        FROM perspective_rows AS w WHERE is_projection_item(d) AND w.event_work_id = d.source_id
    ) AS w ON true
) AS row
WHERE d.dead_letter_id = ANY ($dead_letters) AND d.recovered_at IS NULL
  AND (row.names_it OR was_tried(d) AND NOT row.there AND (
      SELECT count(*) FROM wh_dead_letters AS newer
      WHERE newer.source_table = d.source_table AND newer.source_id = d.source_id
        AND newer.dead_letter_id <> d.dead_letter_id AND newer.dead_lettered_at >= coalesce(d.last_recovery_at, d.dead_lettered_at)
  ) = 0)
