-- The streams of a saga's items that have unprocessed messages or unrecovered dead letters. Those with dead letters
-- come first.
SELECT w.stream_id AS id
FROM (
    SELECT d.stream_id, 0 AS rank FROM wh_dead_letters AS d WHERE NOT is_recovered(d) AND NOT is_replaced(d)
    UNION ALL
    SELECT w.stream_id, 1
    FROM (SELECT stream_id, has_failed(t) OR is_parked(t) AS is_in_trouble, processed_at FROM outbox_rows AS t
          UNION ALL SELECT stream_id, has_failed(t) OR is_parked(t) AS is_in_trouble, processed_at FROM inbox_rows AS t
          UNION ALL SELECT stream_id, has_failed(t) OR is_parked(t) AS is_in_trouble, processed_at FROM perspective_rows AS t) AS w
    WHERE w.processed_at IS NULL
      AND (NOT $only_in_trouble OR w.is_in_trouble)
) AS w
WHERE w.stream_id IN (SELECT i.id FROM item AS i WHERE i.has_stream AND i.saga_id = $saga_id)
GROUP BY w.stream_id
ORDER BY min(w.rank), w.stream_id
LIMIT $limit
