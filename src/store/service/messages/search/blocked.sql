-- Defines `blocked`: the stream of each postponed outbox row, up to as many as the server can hash.
WITH blocked AS MATERIALIZED (
    SELECT head.stream_id FROM outbox_rows AS head
    WHERE head.processed_at IS NULL AND head.scheduled_for > now()
    LIMIT max_hashed_ids()
)
