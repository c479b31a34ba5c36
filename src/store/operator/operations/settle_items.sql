-- Records the results of items.
INSERT INTO whizbang_operator.items AS i
    (operation_id, ordinal, named, source_table, message_id, dead_letter_id, stream_id, result, code, message, after, chunk)
SELECT $operation, r.ordinal, r.named, r.source_table, r.message_id, r.dead_letter_id, r.stream_id, r.result, r.code, r.message,
       dated_record(r.after, $chunk::int), $chunk
FROM unnest($ordinals::int[], $requested_ids::text[], $source_tables::text[], $messages::uuid[], $dead_letters::uuid[],
            $streams::uuid[], $results::text[], $codes::text[], $result_messages::text[], $after_images::jsonb[])
    AS r (ordinal, named, source_table, message_id, dead_letter_id, stream_id, result, code, message, after)
ON CONFLICT (operation_id, ordinal) DO UPDATE SET
    dead_letter_id = coalesce(excluded.dead_letter_id, i.dead_letter_id),
    result = excluded.result, code = excluded.code, message = excluded.message, after = excluded.after,
    chunk = excluded.chunk
