-- then: service/writes/rows/give.sql, service/writes/rows/put_in.sql
-- Images from explicit keys and values.
-- $1 keys  $2 values by column
WITH given AS (
    SELECT * FROM unnest($1::uuid[], $2::jsonb[]) AS given (id, image)
)
