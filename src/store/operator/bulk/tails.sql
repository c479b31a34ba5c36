-- Defines `tails`: work rows and their followers. A timer has none, and is none.
WITH outbox AS MATERIALIZED (
    SELECT w.message_id, w.stream_id, w.created_at, w.emission_position, hop_time_of(w.metadata) AS emitted_at,
           is_timer(w) AS is_timer
    FROM outbox_rows AS w
    WHERE w.message_id = ANY ($heads) AND w.processed_at IS NULL
      AND ($tables::text[] IS NULL OR 'wh_outbox' = ANY ($tables))
), perspective AS MATERIALIZED (
    SELECT w.event_work_id, w.stream_id, w.perspective_name, w.event_id, item_place(w) AS place,
           item_position(w) AS position
    FROM perspective_rows AS w
    WHERE w.event_work_id = ANY ($heads) AND w.processed_at IS NULL
      AND ($tables::text[] IS NULL OR 'wh_perspective_events' = ANY ($tables))
), tails AS (
    SELECT 'wh_outbox' AS source_table, h.stream_id, '' AS lane, if_claims_by_position(NULL::timestamptz, h.created_at) AS at,
           h.emission_position,
           h.message_id AS tie, h.message_id AS id
    FROM outbox AS h
    UNION
    SELECT 'wh_outbox', w.stream_id, '', if_claims_by_position(NULL::timestamptz, w.created_at), w.emission_position,
           w.message_id, w.message_id
    FROM outbox AS h
    JOIN outbox_rows AS w ON w.stream_id = h.stream_id AND outbox_place(w) >= outbox_place(h)
    WHERE w.processed_at IS NULL AND NOT h.is_timer AND NOT is_timer(w) AND (
        (outbox_order_columns(w)) > (outbox_order_columns(h))
        -- Without positions, only their hops show the order of the rows of one store call.
        OR h.emission_position IS NULL AND hop_time_of(w.metadata) > h.emitted_at
    )
    UNION
    SELECT 'wh_perspective_events', h.stream_id, h.perspective_name::text, '-infinity', h.position, h.event_id, h.event_work_id
    FROM perspective AS h
    UNION
    SELECT 'wh_perspective_events', w.stream_id, w.perspective_name::text, '-infinity', item_position(w), w.event_id,
           w.event_work_id
    FROM perspective AS h
    JOIN perspective_rows AS w
      ON w.stream_id = h.stream_id AND w.perspective_name = h.perspective_name AND item_place(w) > h.place
    WHERE w.processed_at IS NULL
    UNION
    SELECT 'wh_inbox', w.stream_id, '', w.received_at, NULL, w.message_id, w.message_id
    FROM inbox_rows AS w
    WHERE w.message_id = ANY ($heads) AND ($tables::text[] IS NULL OR 'wh_inbox' = ANY ($tables))
    UNION
    SELECT 'wh_inbox', w.stream_id, '', w.received_at, NULL, w.message_id, w.message_id
    FROM inbox_states AS h
    JOIN inbox_states AS w ON w.stream_id = h.stream_id AND (inbox_order_columns(w)) > (inbox_order_columns(h))
    WHERE h.message_id = ANY ($heads) AND ($tables::text[] IS NULL OR 'wh_inbox' = ANY ($tables))
      AND h.processed_at IS NULL AND w.processed_at IS NULL AND inbox_line_of(w) = inbox_line_of(h)
      AND inbox_line_of(h) IS NOT NULL
)
