-- Selects the ids in `given`, in the order of choose_dead_letters.sql. Those without a known stream come last, in their
-- given order.
SELECT $operation::uuid AS operation_id,
       row_number() OVER (ORDER BY g.stream_id, g.queue, g.emission_rank, g.ordinal)::int - 1 AS ordinal,
       g.id, g.source_table, g.message_id, g.stream_id
FROM in_emission_order((
    SELECT g.ordinal, g.id, g.source_table, g.message_id, g.stream_id, letter_emission_columns(d)
    FROM given AS g
    LEFT JOIN wh_dead_letters AS d ON d.dead_letter_id = g.id AND g.stream_id IS NOT NULL
    WHERE g.message_id IS NOT NULL OR g.stream_id IS NULL
    UNION ALL
    (
        -- These ids are those of messages.
        SELECT DISTINCT ON (g.ordinal) g.ordinal, g.id, g.source_table, g.message_id, g.stream_id, letter_emission_columns(d)
        FROM given AS g
        LEFT JOIN wh_dead_letters AS d ON d.source_table = ANY (source_tables()) AND d.source_id = g.id
        WHERE g.message_id IS NULL AND g.stream_id IS NOT NULL
        ORDER BY g.ordinal, d.recovered_at DESC NULLS FIRST
    )
)) AS g
