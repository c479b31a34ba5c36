-- The dead letters, for candidates.sql. Those of projections include their events.
WITH place AS NOT MATERIALIZED (
    SELECT d.dead_letter_id AS id, coalesce(d.stream_id, d.sent_stream_id) AS stream_id,
           coalesce(d.perspective_name::text, d.sent_type) AS message_type,
           d.dead_lettered_at AS at, d.error_text AS error, d.operator_notes AS notes,
           coalesce(d.envelope #> '{event_data,p}', d.envelope -> 'event_data', e.event_data) AS payload,
           coalesce(d.envelope -> 'event_data', jsonb_build_object('event', e.event_data)) AS body,
           -- The column has what the service added, such as the details of a broker import.
           CASE WHEN jsonb_typeof(d.metadata) = 'object' AND jsonb_typeof(d.envelope -> 'metadata') = 'object'
                THEN d.metadata || (d.envelope -> 'metadata')
                ELSE coalesce(nullif(d.envelope -> 'metadata', 'null'), d.metadata)
           END AS metadata,
           coalesce(nullif(d.envelope -> 'scope', 'null'), e.scope) AS scope
    FROM dead_letters_as_sent AS d
    LEFT JOIN events AS e
        ON e.event_id = projected_event_of(d)
)
