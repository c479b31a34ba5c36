-- The dead letters in whose streams another received message was replayed during the last hour.
SELECT asked.id
FROM unnest($dead_letters::uuid[], $streams::uuid[]) AS asked (id, stream_id)
WHERE (
    SELECT true
    FROM (SELECT * FROM readable_items AS i WHERE i.stream_id = asked.stream_id OFFSET 0) AS i
    CROSS JOIN LATERAL operation_of(i) AS o
    WHERE i.source_table IN ('inbox', 'broker') AND i.result = 'done' AND i.dead_letter_id <> asked.id
      AND o.action = 'replay' AND coalesce(o.settled_at, now()) > now() - interval '1 hour'
    LIMIT 1
)
