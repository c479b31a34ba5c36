-- The dead letters that `dlq purge` has deleted and that weren't brought back, for as long as the audit log has their
-- rows. Without these, a message that was given up and purged would look like one that has run.
SELECT i.dead_letter_id, i.message_id AS source_id, saved.*
FROM readable_items AS i
CROSS JOIN LATERAL operation_of(i) AS o
CROSS JOIN LATERAL jsonb_to_record(i.before) AS saved (
    source_table text, dead_lettered_at timestamptz, error_text text, recovery_status int, last_recovery_at timestamptz,
    recovered_at timestamptz, operator_disposition int, operator_notes text, destination text
)
WHERE o.action = 'purge' AND o.service = current_setting('whizbang.service', true)
  AND i.result = 'done' AND i.before IS NOT NULL
  AND (
      SELECT true
      FROM readable_items AS returned
      CROSS JOIN LATERAL operation_of(returned) AS later
      WHERE returned.dead_letter_id = i.dead_letter_id AND returned.result = 'done'
        AND later.action IN ('restore', 'undo', 'import') AND later.started_at > o.started_at
      LIMIT 1
  ) IS NULL
