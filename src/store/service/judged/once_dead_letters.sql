-- needs: wh_dead_letters
-- with: service/dead_letters/passing.sql
-- Lists dead letters that belong to a schedule, with their case keys. The caller checks their metadata for an
-- at-most-once guarantee. Occurrences only go through the outbox.
SELECT concat(md5(left(d.error_text, 4000)), ' ', d.failure_reason, ' ', d.attempts_when_dlq, ' ',
              coalesce(d.perspective_name, d.message_type)) AS key,
       d.dead_letter_id AS id, d.source_table, jsonb_build_array(d.metadata, d.envelope -> 'metadata') AS metadata
FROM passing AS d
WHERE d.source_table = 'wh_outbox' AND concat(d.metadata, d.envelope -> 'metadata') ILIKE '%scheduleid%'
