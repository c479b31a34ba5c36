-- Follows page.sql, and reads only the rows of that page in full.
SELECT dead_letter_columns(d), coalesce(d.sent_stream_id, d.stream_id) AS stream_id, d.sent_type AS message_type,
       error_start(d.error_text) AS error_text
FROM page
CROSS JOIN LATERAL sent_letter_by_id(page.id) AS d
ORDER BY CASE WHEN $newest_first THEN page.at END DESC, CASE WHEN $newest_first THEN page.id END DESC, page.at, page.id
