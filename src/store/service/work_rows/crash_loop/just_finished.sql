-- The latest received event of each stream that has left the inbox, if it arrived within the hour in which crashes count.
SELECT finished.event_id AS id
FROM unnest($streams::uuid[]) AS asked (stream_id)
CROSS JOIN LATERAL (
    SELECT e.event_id
    FROM (
        SELECT e.event_id, e.version FROM event_rows AS e WHERE e.stream_id = asked.stream_id ORDER BY e.version DESC LIMIT 1000
    ) AS e
    WHERE (SELECT k.first_seen_at FROM wh_message_deduplication AS k WHERE k.message_id = e.event_id) > now() - interval '1 hour'
      AND (SELECT is_unprocessed(w) FROM inbox_states AS w WHERE w.message_id = e.event_id) IS NOT TRUE
      AND (SELECT true FROM wh_dead_letters AS d WHERE d.stream_id = asked.stream_id AND d.source_id = e.event_id AND is_open(d)
           LIMIT 1) IS NULL
    ORDER BY e.version DESC
    LIMIT 1
) AS finished
