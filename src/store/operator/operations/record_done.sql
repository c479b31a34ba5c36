-- Records done items, with their dead letters as before-images.
INSERT INTO whizbang_operator.items
    (operation_id, ordinal, named, source_table, message_id, dead_letter_id, stream_id, result, message, before, after, chunk)
SELECT $operation, item.ordinal, item.named, item.source_table, d.source_id, d.dead_letter_id,
       sent_stream_of(d),
       'done', item.message, to_jsonb(d), dated_record(item.after, $chunk::int), $chunk
FROM unnest($ordinals::int[], $dead_letters::uuid[], $requested_ids::text[], $source_tables::text[],
            $result_messages::text[], $after_images::jsonb[])
    AS item (ordinal, dead_letter_id, named, source_table, message, after)
CROSS JOIN LATERAL dead_letter_by_id(item.dead_letter_id) AS d
