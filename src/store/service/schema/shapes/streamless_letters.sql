-- The dead letters whose stream is only in their envelope. No index finds them by that stream.
SELECT d.* FROM dead_letters_as_sent AS d WHERE d.stream_id IS NULL AND is_received(d)
