-- Selects the matching dead letters, by stream in the order of their messages.
SELECT $operation::uuid AS operation_id,
       row_number() OVER (
           ORDER BY d.stream_id, d.queue, d.emission_rank, d.source_id, d.dead_lettered_at, d.dead_letter_id
       )::int - 1 AS ordinal,
       d.dead_letter_id AS id, d.source_table, d.source_id AS message_id, d.stream_id
FROM in_emission_order((
    SELECT d.dead_letter_id, d.source_table, d.source_id, d.dead_lettered_at, d.sent_stream_id AS stream_id,
           d.queue, d.emitted_at, d.version, d.ordering_id
    FROM matching AS d
    WHERE d.no_op IS NULL AND d.spared_kind IS NULL
)) AS d
