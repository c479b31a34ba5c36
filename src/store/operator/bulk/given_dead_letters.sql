-- Defines `given`: dead letter or message ids, with their streams.
WITH named AS MATERIALIZED (
    SELECT g.id, $first_ordinal::int + g.ordinal::int - 1 AS ordinal, d.source_table, d.source_id,
           coalesce(d.sent_stream_id, d.stream_id) AS stream_id
    FROM unnest($ids::uuid[]) WITH ORDINALITY AS g (id, ordinal)
    LEFT JOIN dead_letters_as_sent AS d ON d.dead_letter_id = g.id
), message AS (
    SELECT DISTINCT ON (g.ordinal) g.ordinal, coalesce(d.sent_stream_id, d.stream_id) AS stream_id
    FROM named AS g
    CROSS JOIN unnest(source_tables()) AS source (source_table)
    JOIN dead_letters_as_sent AS d ON d.source_table = source.source_table AND d.source_id = g.id
    WHERE g.source_id IS NULL
    ORDER BY g.ordinal, d.recovered_at DESC NULLS FIRST
), given AS (
    SELECT g.ordinal, g.id, g.source_table, g.source_id AS message_id, coalesce(g.stream_id, m.stream_id) AS stream_id
    FROM named AS g
    LEFT JOIN message AS m ON m.ordinal = g.ordinal
)
