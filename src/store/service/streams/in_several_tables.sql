-- needs: wh_outbox, wh_inbox, wh_perspective_events
-- Which of these ids are in more than one work table: a command about such a row has to name its table.
-- $1 ids
SELECT asked.id
FROM unnest($1::uuid[]) AS asked (id)
WHERE (EXISTS (SELECT FROM outbox_rows AS o WHERE o.message_id = asked.id))::int
    + (EXISTS (SELECT FROM inbox_rows AS i WHERE i.message_id = asked.id))::int
    + (EXISTS (SELECT FROM perspective_rows AS p WHERE p.event_work_id = asked.id))::int > 1
