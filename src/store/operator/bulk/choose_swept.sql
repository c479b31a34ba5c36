-- Like choose_dead_letters.sql, for dead letters that the service's generation sweep would take.
SELECT $operation::uuid AS operation_id,
       row_number() OVER (
           ORDER BY d.stream_id,
               CASE WHEN is_projection_item(d) THEN d.envelope ->> 'event_id' END COLLATE "C",
               d.source_id, d.dead_letter_id
       )::int - 1 AS ordinal,
       d.dead_letter_id AS id, d.source_table, d.source_id AS message_id, d.stream_id
FROM passing AS d
WHERE is_sweepable(d, $generation)
