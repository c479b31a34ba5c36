-- What an operation did to messages, including the before-image if it is a work row.
SELECT i.ordinal, i.source_table AS item_table, i.dead_letter_id, i.message_id, i.stream_id,
       row_id_of(i) AS row_id,
       coalesce(i.after ->> 'table', i.source_table) AS work_table,
       EXISTS undos_of($operation::uuid, i) AS undone,
       CASE WHEN has_effect(o, 'requeues') THEN (
           SELECT later.operation_id
           FROM (
               SELECT * FROM whizbang_operator.items AS other
               WHERE other.message_id = row_id_of(i) AND other.operation_id <> i.operation_id
               OFFSET 0
           ) AS other
           CROSS JOIN LATERAL operation_of(other) AS later
           WHERE other.result = 'done' AND other.source_table = i.source_table AND later.service = o.service
             AND later.action = 'replay' AND NOT was_undone(other)
             -- Plans may be applied in any order, but a later replay is that of a newer dead letter.
             AND (other.before ->> 'dead_lettered_at')::timestamptz > (i.before ->> 'dead_lettered_at')::timestamptz
           ORDER BY later.started_at DESC
           LIMIT 1
       ) END AS later_replay,
       was_handed_over(i) AS handed_over,
       i.before IS NOT NULL OR coalesce(i.after ? 'left', false) AS has_image,
       coalesce(i.after ? 'left', false) AS has_left,
       coalesce(NOT i.before ? 'dead_letter_id', false) AS is_row,
       i.after -> 'side_effects' AS side_effects,
       coalesce(i.after ? 'older', false) AS has_older,
       ARRAY(SELECT (id #>> '{}')::uuid FROM jsonb_path_query(i.after -> 'superseded', 'lax $[*].dead_letter_id') AS id) AS superseded,
       i.after ->> 'later_ran' AS later_ran,
       schedule_after(i) AS scheduled_after,
       wh_table_name(i.source_table) AS source_table,
       i.before ->> 'message_type' AS message_type, i.before ->> 'destination' AS destination,
       i.before ->> 'handler_name' AS handler_name, i.before ->> 'perspective_name' AS perspective_name,
       (i.before ->> 'event_id')::uuid AS event_id, coalesce(own_status(was), 0) AS status,
       coalesce((i.before ->> 'attempts')::int, 0) AS attempts, (i.before ->> 'failures')::int AS failures,
       error_start(was.error) AS error, was.failure_reason,
       (i.before ->> 'instance_id')::uuid AS instance_id, (i.before ->> 'lease_expiry')::timestamptz AS lease_expiry,
       own_time((i.before ->> 'scheduled_for')::timestamptz) AS scheduled_for,
       coalesce(i.before ->> 'created_at', i.before ->> 'received_at')::timestamptz AS created_at,
       (i.before ->> 'processed_at')::timestamptz AS processed_at,
       (i.before ->> 'partition_number')::int AS partition_number, i.before ->> 'coalesce_group' AS coalesce_group,
       schedule_metadata(i.before -> 'metadata') AS schedule,
       NOT i.before ? 'attempts' AS state_missing,
       i.before @> '{"is_event": true, "chain_emitted_at": null, "processed_at": null}' IS TRUE AND i.stream_id IS NOT NULL AS is_unstored
FROM whizbang_operator.items AS i
JOIN whizbang_operator.operations AS o ON o.operation_id = $operation
CROSS JOIN LATERAL (
    SELECT (i.before ->> 'status')::int AS status, i.before ->> 'error' AS error, (i.before ->> 'failure_reason')::int AS failure_reason
) AS was
WHERE i.operation_id = $operation AND i.result = 'done'
  AND ($ids::uuid[] IS NULL OR $by_message AND i.message_id = ANY ($ids) OR NOT $by_message AND i.dead_letter_id = ANY ($ids))
ORDER BY i.ordinal
