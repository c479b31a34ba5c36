-- Defines `dead`, the outbox dead letters among $dead_letters, and `line`: their messages and the waiting and dead ones
-- of their $streams, ranked in the order of emission.
--
-- All streams are read together, because each query scans the table if idx_outbox_stream_run is missing ($full_scan).
WITH dead AS MATERIALIZED (
    SELECT d.dead_letter_id, d.source_id, d.stream_id, letter_emission_time(d) AS emitted_at
    FROM wh_dead_letters AS d
    WHERE d.dead_letter_id = ANY ($dead_letters) AND d.source_table = 'wh_outbox'
), waiting AS MATERIALIZED (
    SELECT w.stream_id, w.message_id, emission_time_of(hop_time_of(w.metadata), w.message_id) AS emitted_at,
           w.created_at, w.emission_position, w.is_event, w.instance_id, w.lease_expiry,
           w.recovered_from_dead_letter_id IS NOT NULL AS was_recovered
    FROM outbox_rows AS w
    WHERE w.stream_id = ANY ($streams) AND CASE
        -- These columns are stored late in the row, so a scan gets them in a form that the planner thinks costly, and
        -- therefore tests after the stream. The nullif is always null.
        WHEN $full_scan THEN num_nonnulls(w.processed_at, w.published_at, nullif(w.stream_id, w.stream_id)) = 0
        ELSE w.processed_at IS NULL AND w.published_at IS NULL
    END
    ORDER BY w.stream_id
), other_dead AS MATERIALIZED (
    -- These matter only if they need room between waiting rows.
    SELECT d.stream_id, d.source_id, letter_emission_time(d) AS emitted_at, edited_copy_of(d) AS edited_copy
    FROM wh_dead_letters AS d
    WHERE d.stream_id = ANY (ARRAY(SELECT DISTINCT w.stream_id FROM waiting AS w))
      AND d.source_table = 'wh_outbox' AND (stands_for_message(d) OR d.source_id = ANY ($awaiting_resend))
), message AS (
    SELECT DISTINCT ON (m.stream_id, m.message_id)
           m.*, m.was_recovered OR m.message_id = ANY (ARRAY(
               SELECT d.edited_copy FROM other_dead AS d WHERE d.edited_copy IS NOT NULL
           )) AS was_requeued,
           'wh_outbox' AS queue, version_of(m.message_id) AS version, m.message_id AS ordering_id
    FROM (
        SELECT true AS is_waiting, w.* FROM waiting AS w
        UNION ALL
        SELECT false, d.stream_id, d.source_id, d.emitted_at, NULL, NULL, NULL, NULL, NULL, NULL FROM dead AS d
        UNION ALL
        SELECT false, d.stream_id, d.source_id, d.emitted_at, NULL, NULL, NULL, NULL, NULL, NULL FROM other_dead AS d
    ) AS m
    ORDER BY m.stream_id, m.message_id, m.is_waiting DESC
), line AS MATERIALIZED (
    SELECT * FROM in_emission_order(message) AS m
)
