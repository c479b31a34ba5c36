-- Follows blocked.sql, and defines the outbox rows for candidates.sql. Those of a blocked stream are searched with the
-- scheduled ones.
--
-- A hash of the blocked streams is fastest, but the server would read one that exceeds its memory again for every row.
-- So if there are too many, as in an outage, each row looks up its own stream.
, place AS NOT MATERIALIZED (
    SELECT w.message_id AS id, w.stream_id, w.message_type::text, w.created_at AS at, w.error,
           NULL::text AS notes,
           coalesce(payload_of(w.event_data), w.event_data) AS payload, w.event_data AS body, w.metadata, w.scope
    FROM outbox_rows AS w
    WHERE is_unprocessed(w) AND $is_scheduled = (CASE
        WHEN w.scheduled_for IS NOT NULL THEN true
        WHEN NOT $has_many_blocked::boolean AND (SELECT count(*) < max_hashed_ids() FROM blocked)
            THEN w.stream_id IN (SELECT b.stream_id FROM blocked AS b)
        ELSE EXISTS (
            SELECT FROM outbox_rows AS head
            WHERE head.stream_id = w.stream_id AND head.scheduled_for > now() AND is_unprocessed(head)
            OFFSET 0
        )
    END IS TRUE)
)
