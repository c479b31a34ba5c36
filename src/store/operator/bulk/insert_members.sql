-- Stores the rows of the selection that follows. Every selection returns these columns, under these names.
INSERT INTO whizbang_operator.members (operation_id, ordinal, id, source_table, message_id, stream_id)
