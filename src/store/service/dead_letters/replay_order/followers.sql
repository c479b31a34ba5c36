-- Follows outbox_line.sql. What outbox_neighbours.sql says about the rows behind each message, without the rest.
SELECT m.message_id, m.earliest, m.unclaimed_count
FROM (
    SELECT w.message_id, min(w.created_at) OVER behind AS earliest,
           count(*) FILTER (WHERE w.is_waiting AND NOT is_leased(w)) OVER behind AS unclaimed_count
    FROM line AS w
    WINDOW behind AS (PARTITION BY w.stream_id ORDER BY w.emission_rank DESC ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING)
) AS m
WHERE m.message_id IN (SELECT d.source_id FROM dead AS d)
