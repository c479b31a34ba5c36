-- Finds schedule occurrences that are parked forever in the outbox. The caller checks their metadata for an
-- at-most-once guarantee.
SELECT w.message_id::text AS key,
       jsonb_build_object('stream_id', w.stream_id, 'message_type', w.message_type, 'created_at', w.created_at) AS details,
       w.metadata
FROM outbox_rows AS w
WHERE w.processed_at IS NULL AND is_parked(w) AND w.stream_id IS NOT NULL
  AND (w.coalesce_group IS NULL OR $grouped_rows_block)
  AND may_be_occurrence(w.metadata)
LIMIT $limit
