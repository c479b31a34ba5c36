-- Counts the received events that the recovery of an older service ran as commands, and so never stored (facts §16.5).
-- Only the type of an event has a projection. Returns the earliest of their dead letters.
WITH event_types AS MATERIALIZED (
    SELECT DISTINCT unversioned_type(a.message_type) AS name FROM wh_message_associations AS a WHERE a.association_type = 'perspective'
), absent AS MATERIALIZED (
    SELECT d.dead_letter_id
    FROM dead_letters_part AS d
    WHERE d.recovered_at IS NOT NULL AND is_received(d) AND NOT has_operator_decision(d)
      AND NOT was_closed_without_running(d)
      AND (SELECT true FROM event_rows AS e WHERE e.event_id = d.source_id) IS NULL
), unstored AS MATERIALIZED (
    SELECT DISTINCT ON (d.source_id) d.dead_letter_id, d.recovered_at
    FROM absent
    CROSS JOIN LATERAL sent_letter_by_id(absent.dead_letter_id) AS d
    WHERE unversioned_type(d.sent_type) IN (SELECT t.name FROM event_types AS t)
      AND (SELECT true FROM inbox_states AS w WHERE w.message_id = d.source_id AND is_unprocessed(w)) IS NULL
      AND NOT EXISTS (
          SELECT FROM wh_dead_letters AS other
          WHERE other.source_id = d.source_id AND is_received(other) AND stands_for_message(other)
      )
      -- These streams have lost events that were stored.
      AND (SELECT true FROM purge_markers AS p WHERE p.stream_id = d.sent_stream_id LIMIT 1) IS NULL
      AND (SELECT has_lost_events(l) FROM stream_lifecycle AS l WHERE l.stream_id = d.sent_stream_id) IS NOT TRUE
    ORDER BY d.source_id, d.recovered_at DESC
)
SELECT (SELECT count(*) FROM unstored) AS count,
       ARRAY(SELECT u.dead_letter_id FROM unstored AS u ORDER BY u.recovered_at, u.dead_letter_id LIMIT 5) AS earliest
