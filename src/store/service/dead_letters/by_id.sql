-- Reads dead letters by their own ids or by those of their messages, newest first. The source tables are listed because
-- the index of messages begins with that column.
SELECT CASE WHEN $by_message THEN d.source_id ELSE d.dead_letter_id END AS named,
       dead_letter_columns(d), coalesce(d.sent_stream_id, d.stream_id) AS stream_id, d.sent_type AS message_type,
       error_start(d.error_text) AS error_text,
       schedule_metadata_of(d) AS schedule, postponement_as_json(d) AS postponement, edited_copy_of(d) AS edited_copy,
       lacks_hold_mark(d) AS lacks_hold_mark,
       coalesce(d.envelope ->> 'scheduled_for' = 'infinity' OR d.envelope ->> 'scheduled_for' LIKE '9___-%', false) AS parked,
       -- The service's recovery takes a scope only from the dead letter's own key or from a stored event (facts §17.3).
       CASE WHEN d.source_table = 'wh_outbox' AND NOT d.envelope ?| '{is_event,scope}'
           THEN dead_letter_scope(d) IS NOT NULL AND (SELECT true FROM event_rows AS e WHERE e.event_id = d.source_id) IS NULL
       END IS TRUE AS scope_only_in_hops
FROM dead_letters_as_sent AS d
WHERE CASE WHEN $by_message
    THEN d.source_id = ANY ($ids) AND d.source_table = ANY (source_tables())
           ELSE d.dead_letter_id = ANY ($ids) END
ORDER BY d.dead_lettered_at DESC, d.dead_letter_id DESC
