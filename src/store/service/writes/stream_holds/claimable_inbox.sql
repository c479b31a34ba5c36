-- Like claimable_outbox.sql, for received events that are not stored yet. A claim stores them, which fixes their order.
WITH claimable AS MATERIALIZED (
    SELECT w.message_id AS id, w.stream_id, row_number() OVER (ORDER BY w.stream_id, w.received_at, w.message_id) AS place
    FROM inbox_states AS w
    WHERE w.stream_id = ANY ($streams) AND w.processed_at IS NULL AND could_be_claimed(w) AND w.is_unstored
)
