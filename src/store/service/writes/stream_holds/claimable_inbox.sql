-- Like claimable_outbox.sql, for the inbox rows that wait for each other.
WITH claimable AS MATERIALIZED (
    SELECT w.message_id AS id, w.stream_id, row_number() OVER (ORDER BY w.stream_id, w.received_at, w.message_id) AS place
    FROM inbox_states AS w
    WHERE w.stream_id = ANY ($streams) AND w.processed_at IS NULL AND could_be_claimed(w) AND inbox_line_of(w) IS NOT NULL
)
