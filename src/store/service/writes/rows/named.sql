-- Images from explicit keys and values.
WITH given AS (
    SELECT * FROM unnest($keys::uuid[], $images::jsonb[]) AS given (id, image)
)
