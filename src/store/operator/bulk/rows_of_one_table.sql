SELECT p.source_table, p.message_id, p.stream_id, p.created_at, p.emission_position FROM passing AS p WHERE
