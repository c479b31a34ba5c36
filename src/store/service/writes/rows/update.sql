-- Updates rows from their images. Columns missing from an image are unchanged. Follows a part
-- that defines the images as "given".
UPDATE {table} AS w SET {changes}
FROM given
CROSS JOIN LATERAL jsonb_populate_record(NULL::{table}, given.image) AS new
WHERE w.{key} = given.id
