-- needs: wh_dead_letters
-- Deletes all dead letters of these streams, and counts them by stream.
-- $1 streams
WITH erased AS (
    DELETE FROM wh_dead_letters AS d WHERE d.stream_id = ANY ($1) RETURNING d.stream_id
)
SELECT erased.stream_id, count(*) FROM erased GROUP BY erased.stream_id
