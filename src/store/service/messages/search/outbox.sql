-- The outbox rows, for candidates.sql. Those of a blocked stream are searched with the scheduled ones.
WITH place AS NOT MATERIALIZED (
    SELECT w.message_id AS id, w.stream_id, w.message_type::text, w.created_at AS at, w.error,
           NULL::text AS notes,
           coalesce(payload_of(w.event_data), w.event_data) AS payload, w.event_data AS body, w.metadata, w.scope
    FROM outbox_rows AS w
    WHERE w.processed_at IS NULL
      AND (w.scheduled_for IS NOT NULL OR w.stream_id IN (
          SELECT head.stream_id FROM outbox_rows AS head WHERE head.processed_at IS NULL AND head.scheduled_for > now()
      )) IS TRUE = $is_scheduled
)
