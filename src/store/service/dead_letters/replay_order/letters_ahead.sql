-- Lists outbox rows and the unsent dead letters of their streams, in the order of their emission. Whoever promotes a
-- message or compensates its saga means the stream to go on without it.
WITH waiting AS MATERIALIZED (
    SELECT w.message_id, w.stream_id, hop_time_of(w.metadata) AS hop_time
    FROM outbox_rows AS w
    WHERE w.message_id = ANY ($messages) AND w.stream_id <> nil_uuid()
), letter AS MATERIALIZED (
    SELECT d.dead_letter_id, d.stream_id, letter_emission_columns(d)
    FROM wh_dead_letters AS d
    WHERE d.stream_id = ANY (ARRAY(SELECT DISTINCT w.stream_id FROM waiting AS w)) AND d.source_table = 'wh_outbox'
      AND is_open(d) AND NOT is_replaced(d) AND NOT is_detached(d) AND NOT waits_in_work_table(d)
      AND (SELECT held.kind IN ('promoted', 'compensated') FROM letter_postponement_of(d) AS held) IS NOT TRUE
), message AS (
    SELECT l.*, NULL::uuid AS message_id FROM letter AS l
    UNION ALL
    SELECT NULL, w.stream_id, 'wh_outbox', emission_time_of(w.hop_time, w.message_id), version_of(w.message_id), w.message_id,
           w.message_id
    FROM waiting AS w
    WHERE w.stream_id IN (SELECT l.stream_id FROM letter AS l)
)
SELECT m.stream_id, m.message_id, m.dead_letter_id
FROM in_emission_order(message) AS m
ORDER BY m.stream_id, m.emission_rank
