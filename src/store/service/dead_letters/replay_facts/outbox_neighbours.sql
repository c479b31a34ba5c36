-- Follows outbox_line.sql. Describes the waiting rows around each dead message in its stream.
, own AS MATERIALIZED (
    SELECT m.*
    FROM (
        -- Dead messages with equally many waiting rows behind them are in the same gap between two such rows. A replay
        -- has to leave room for the later ones in its gap.
        SELECT m.*, count(*) FILTER (WHERE NOT m.is_waiting) OVER (
                   PARTITION BY m.stream_id, m.waiting_behind ORDER BY m.emission_rank DESC
                   ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING
               ) AS dead_letters_after
        FROM (
            SELECT m.stream_id, m.message_id, m.is_waiting, m.emission_rank, m.has_known_place,
                   count(*) FILTER (WHERE m.is_waiting) OVER (PARTITION BY m.stream_id ORDER BY m.emission_rank DESC)
                       AS waiting_behind
            FROM line AS m
        ) AS m
    ) AS m
    WHERE m.message_id IN (SELECT d.source_id FROM dead AS d)
)
SELECT
    d.dead_letter_id, d.emitted_at, coalesce(own.emission_rank, 0) AS emission_rank,

    -- Where the message can go.
    max(w.created_at) FILTER (WHERE NOT is_after) AS latest_before,
    min(w.created_at) FILTER (WHERE is_after) AS earliest_after,
    max(w.created_at) AS latest,
    max(w.emission_position) FILTER (WHERE NOT is_after) AS position_before,
    min(w.emission_position) FILTER (WHERE is_after) AS position_after,
    max(w.emission_position) FILTER (WHERE NOT is_after AND w.was_requeued) AS requeued_position_before,
    coalesce(own.dead_letters_after, 0) AS dead_letters_after,
    (own.has_known_place AND bool_and(w.has_known_place) IS NOT FALSE) IS NOT TRUE AS has_unknown_place,
    bool_or(is_after <> (w.message_id > d.source_id)) IS TRUE AS has_id_out_of_order,
    -- A claim that takes runs of rows orders those with the same time by their positions or ids.
    EXISTS (
        SELECT FROM pg_proc AS p
        WHERE p.proname = 'claim_orphaned_outbox' AND pg_function_is_visible(p.oid) AND 'p_run_length' = ANY (p.proargnames)
    ) AS breaks_ties,

    -- Whether later messages have run, or may be running.
    count(*) FILTER (WHERE is_after) > 0 AS has_waiting_row,
    count(*) FILTER (WHERE is_after AND NOT is_leased(w)) AS unclaimed_after,
    count(*) FILTER (WHERE is_after AND is_leased(w) AND w.instance_id = ANY ($live_instances)) > 0 AS has_live_lease,
    count(*) FILTER (WHERE is_after AND is_leased(w) AND w.instance_id <> ALL ($live_instances)) > 0 AS has_doubtful_lease,
    count(*) FILTER (WHERE NOT w.is_event AND w.version IS NULL) > 0 AS has_non_events,
    (
        SELECT true
        FROM event_rows AS event
        JOIN event_rows AS later ON later.stream_id = event.stream_id AND later.version > event.version
        WHERE event.event_id = d.source_id
          AND NOT EXISTS (SELECT FROM outbox_rows AS w WHERE w.message_id = later.event_id AND w.processed_at IS NULL)
          AND NOT EXISTS open_letters_of(later.event_id, later.stream_id)
        LIMIT 1
    ) IS NOT NULL AS later_version_ran
FROM dead AS d
LEFT JOIN own ON own.stream_id = d.stream_id AND own.message_id = d.source_id
LEFT JOIN line AS w ON w.is_waiting AND w.stream_id = d.stream_id AND w.message_id <> d.source_id
CROSS JOIN LATERAL (SELECT w.emission_rank > own.emission_rank) AS neighbour (is_after)
GROUP BY d.dead_letter_id, d.source_id, d.emitted_at, own.emission_rank, own.dead_letters_after, own.has_known_place
