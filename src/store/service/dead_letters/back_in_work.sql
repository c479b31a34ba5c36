-- Finds the dead letters whose message is already in the table that recovery would put it into.
SELECT d.dead_letter_id AS id, d.source_table IN ('wh_inbox', 'broker') AND (
           SELECT true FROM inbox_states AS w WHERE w.message_id = d.source_id AND w.processed_at IS NOT NULL AND w.is_unstored
       ) IS NOT NULL AS was_refused
FROM wh_dead_letters AS d
WHERE d.dead_letter_id = ANY ($dead_letters)
  AND CASE d.source_table
      WHEN 'wh_outbox' THEN EXISTS (SELECT FROM outbox_rows AS w WHERE w.message_id = d.source_id)
      WHEN 'wh_inbox' THEN EXISTS (SELECT FROM inbox_rows AS w WHERE w.message_id = d.source_id)
      WHEN 'broker' THEN EXISTS (SELECT FROM inbox_rows AS w WHERE w.message_id = d.source_id)
      ELSE EXISTS (SELECT FROM perspective_rows AS w WHERE w.event_work_id = d.source_id)
  END
