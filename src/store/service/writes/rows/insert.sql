-- Inserts rows from their images, skipping existing ones, and returns the new keys. Follows a file as update.sql does.
INSERT INTO {table} ({columns})
SELECT {values}
FROM given
CROSS JOIN LATERAL jsonb_populate_record(NULL::{table}, given.image) AS new
ON CONFLICT DO NOTHING
RETURNING {key} AS id
