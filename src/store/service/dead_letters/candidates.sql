-- Reads all dead letters of the requested messages. With an index they are looked up one by one, because a join would
-- scan the table for a few thousand ids. Without one, the scan is unavoidable. Error texts are large and rarely needed,
-- so replay_facts::ERROR_TEXTS reads them separately.
SELECT dead_letter_columns(d), coalesce(d.sent_stream_id, d.stream_id) AS stream_id, d.sent_type AS message_type,
       NULL::text AS error_text
FROM (
    SELECT d.*
    FROM asked
    CROSS JOIN LATERAL (
        SELECT * FROM dead_letters_as_sent AS d WHERE d.source_table = asked.source_table AND d.source_id = asked.source_id OFFSET 0
    ) AS d
    WHERE $has_source_index
    UNION ALL
    SELECT d.*
    FROM asked
    JOIN dead_letters_as_sent AS d ON d.source_table = asked.source_table AND d.source_id = asked.source_id
    WHERE NOT $has_source_index
) AS d
