-- The messages for evidence.sql: work rows, with the columns that their dead letters would have.
WITH message AS (
    SELECT asked.id AS dead_letter_id, asked.source_table, asked.id AS source_id, w.*,
           NULL::int AS failure_reason, NULL::int AS attempts_when_dlq, NULL::timestamptz AS last_recovery_at,
           last_attempt.ended_by AS dead_lettered_at, asked.source_table = 'wh_outbox' AS is_published
    FROM unnest($tables::text[], $ids::uuid[]) AS asked (source_table, id)
    CROSS JOIN LATERAL (
        SELECT w.stream_id, w.message_type::text, NULL::text AS perspective_name, w.metadata,
               jsonb_build_object('is_event', w.is_event) AS envelope, NULL::text AS error_text
        FROM outbox_rows AS w WHERE asked.source_table = 'wh_outbox' AND w.message_id = asked.id
        UNION ALL
        SELECT w.stream_id, w.message_type, NULL, w.metadata,
               jsonb_build_object('is_event', w.is_event, 'event_data',
                                  jsonb_build_object('sid', w.event_data -> 'sid', 'sseq', w.event_data -> 'sseq',
                                                     'sver', w.event_data -> 'sver')),
               (SELECT s.error FROM inbox_states AS s WHERE s.message_id = w.message_id)
        FROM inbox_rows AS w WHERE asked.source_table = 'wh_inbox' AND w.message_id = asked.id
        UNION ALL
        SELECT w.stream_id, NULL, w.perspective_name, NULL, jsonb_build_object('event_id', w.event_id), NULL
        FROM perspective_rows AS w WHERE is_projection_item(asked) AND w.event_work_id = asked.id
    ) AS w
    -- A row doesn't record when it was tried, but it hasn't been since a park that saw the same attempts.
    CROSS JOIN LATERAL (
        SELECT min(o.settled_at) AS ended_by
        FROM inbox_states AS s
        JOIN recorded_items AS i ON i.message_id = s.message_id
        JOIN recorded_operations AS o ON o.operation_id = i.operation_id
        WHERE asked.source_table = 'wh_inbox' AND s.message_id = asked.id
          AND o.action = 'park' AND i.result = 'done' AND i.source_table = 'inbox'
          AND coalesce(i.after ->> 'attempts', i.before ->> 'attempts')::int = s.attempts
    ) AS last_attempt
)
