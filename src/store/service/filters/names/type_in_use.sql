-- Whether any message or projection has one of these names. The largest table comes last.
SELECT EXISTS (SELECT FROM wh_dead_letters AS d
               WHERE type_is_like(d.message_type, $patterns) OR type_is_like(d.perspective_name, $patterns))
    OR EXISTS (SELECT FROM outbox_rows AS w WHERE type_is_like(w.message_type, $patterns))
    OR EXISTS (SELECT FROM inbox_rows AS w WHERE type_is_like(w.message_type, $patterns))
    OR EXISTS (SELECT FROM perspective_rows AS w WHERE type_is_like(w.perspective_name, $patterns))
    OR EXISTS (SELECT FROM event_rows AS e WHERE type_is_like(e.event_type, $patterns))
