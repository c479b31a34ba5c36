-- Whether the service saw the message arrive, and how often if the schema counts that.
SELECT row.first_seen_at, row.observation_count
FROM deduplication_rows AS row
WHERE row.message_id = $message
