-- Images from explicit keys and values.
-- $1 keys  $2 values by column
WITH given AS (
    SELECT * FROM unnest($1::uuid[], $2::jsonb[]) AS given (id, image)
)
