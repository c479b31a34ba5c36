-- Follows outbox_line.sql. Describes the waiting rows around each dead message in its stream. Running windows do that in
-- two passes, where a join would pair every dead letter with every row.
, surrounded AS MATERIALIZED (
    -- The columns of the outbox are null for a dead message, so most aggregates skip it by themselves.
    SELECT m.stream_id, m.message_id, m.is_waiting, m.emission_rank,
           max(m.created_at) OVER ahead AS latest_before,
           min(m.created_at) OVER behind AS earliest_after,
           max(m.created_at) OVER behind AS latest_after,
           max(m.emission_position) OVER ahead AS position_before,
           min(m.emission_position) OVER behind AS position_after,
           max(m.emission_position) FILTER (WHERE m.was_requeued) OVER ahead AS requeued_position_before,
           m.has_known_place AND bool_and(m.has_known_place OR NOT m.is_waiting) OVER ahead IS NOT FALSE
               AND bool_and(m.has_known_place OR NOT m.is_waiting) OVER behind IS NOT FALSE AS has_known_place,
           max(m.id) FILTER (WHERE m.is_waiting) OVER ahead > m.id
               OR min(m.id) FILTER (WHERE m.is_waiting) OVER behind < m.id AS has_id_out_of_order,
           bool_or(m.is_non_event) OVER ahead OR bool_or(m.is_non_event) OVER behind AS has_non_events,
           count(*) FILTER (WHERE m.is_waiting) OVER behind AS waiting_after,
           count(*) FILTER (WHERE m.is_waiting AND NOT is_leased(m)) OVER behind AS unclaimed_after,
           bool_or(is_leased(m) AND m.instance_id = ANY ($live_instances)) OVER behind AS has_live_lease,
           bool_or(is_leased(m) AND m.instance_id <> ALL ($live_instances)) OVER behind AS has_doubtful_lease
    FROM (
        -- A command says no more about newer messages after its replay than it did as a dead letter.
        SELECT m.*, m.message_id::text COLLATE "C" AS id,
               NOT m.is_event AND m.version IS NULL AND NOT m.was_requeued AND m.message_id NOT IN (
                   SELECT d.source_id FROM wh_dead_letters AS d
                   WHERE d.stream_id = ANY (ARRAY(SELECT DISTINCT w.stream_id FROM waiting AS w WHERE NOT w.is_event))
                     AND d.source_table = 'wh_outbox'
               ) AS is_non_event
        FROM line AS m
    ) AS m
    WINDOW ahead AS (PARTITION BY m.stream_id ORDER BY m.emission_rank ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING),
           behind AS (PARTITION BY m.stream_id ORDER BY m.emission_rank DESC ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING)
), own AS MATERIALIZED (
    -- Dead messages with equally many waiting rows behind them are in the same gap between two such rows. A replay has
    -- to leave room for the later ones in its gap.
    SELECT m.*, count(*) FILTER (WHERE NOT m.is_waiting) OVER (
               PARTITION BY m.stream_id, m.waiting_after + m.is_waiting::int ORDER BY m.emission_rank DESC
               ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING
           ) AS dead_letters_after
    FROM surrounded AS m
    WHERE NOT m.is_waiting OR m.message_id IN (SELECT d.source_id FROM dead AS d)
), overtaken AS MATERIALIZED (
    -- The dead events below the highest version of their stream that has run. A received event was never in the outbox.
    SELECT event.id
    FROM (
        SELECT e.stream_id, min(e.version) AS lowest, array_agg(e.event_id) AS ids, array_agg(e.version) AS versions
        FROM event_rows AS e
        WHERE e.event_id = ANY (ARRAY(SELECT d.source_id FROM dead AS d))
        GROUP BY e.stream_id
    ) AS stream
    CROSS JOIN LATERAL (
        SELECT later.version
        FROM (
            SELECT e.event_id, e.stream_id, e.version FROM event_rows AS e
            WHERE e.stream_id = stream.stream_id AND e.version > stream.lowest AND e.origin_service_id IS NULL
            ORDER BY e.version DESC OFFSET 0
        ) AS later
        WHERE coalesce(
            nullif(later.event_id = ANY ($awaiting_resend), false),
            (SELECT nullif(w.processed_at IS NULL, false) FROM outbox_rows AS w WHERE w.message_id = later.event_id),
            (SELECT true FROM open_letters_of(later.event_id, later.stream_id) AS found LIMIT 1)
        ) IS NULL
        ORDER BY later.version DESC
        LIMIT 1
    ) AS ran
    CROSS JOIN LATERAL unnest(stream.ids, stream.versions) AS event (id, version)
    WHERE event.version < ran.version
)
SELECT
    d.dead_letter_id, d.emitted_at, coalesce(own.emission_rank, 0) AS emission_rank,

    -- Where the message can go.
    own.latest_before, own.earliest_after, greatest(own.latest_before, own.latest_after) AS latest,
    own.position_before, own.position_after, own.requeued_position_before,
    coalesce(own.dead_letters_after, 0) AS dead_letters_after,
    own.has_known_place IS NOT TRUE AS has_unknown_place,
    own.has_id_out_of_order IS TRUE AS has_id_out_of_order,
    -- A claim that takes runs of rows orders those with the same time by their positions or ids.
    EXISTS (
        SELECT FROM pg_proc AS p
        WHERE p.proname = 'claim_orphaned_outbox' AND pg_function_is_visible(p.oid) AND 'p_run_length' = ANY (p.proargnames)
    ) AS breaks_ties,

    -- Whether later messages have run, or may be running.
    coalesce(own.waiting_after, 0) > 0 AS has_waiting_row,
    coalesce(own.unclaimed_after, 0) AS unclaimed_after,
    own.has_live_lease IS TRUE AS has_live_lease,
    own.has_doubtful_lease IS TRUE AS has_doubtful_lease,
    own.has_non_events IS TRUE AS has_non_events,
    d.source_id IN (SELECT o.id FROM overtaken AS o) IS TRUE AS later_version_ran
FROM dead AS d
LEFT JOIN own ON own.stream_id = d.stream_id AND own.message_id = d.source_id
