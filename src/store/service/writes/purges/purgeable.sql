-- The finished dead letters among the ids. Excludes those whose envelope or metadata is JSON null, because a saved
-- row can't tell that from SQL NULL.
SELECT d.dead_letter_id AS id
FROM wh_dead_letters AS d
WHERE d.dead_letter_id = ANY ($ids)
  AND is_finished(d)
  AND jsonb_typeof(d.envelope) <> 'null'
  AND jsonb_typeof(d.metadata) <> 'null'
