-- Describes the waiting rows around dead outbox messages in their streams. "Before" and "after" go by message id.
--
-- All streams are read together, because each query scans the table if idx_outbox_stream_run is missing ($full_scan).
WITH dead AS MATERIALIZED (
    SELECT d.dead_letter_id, d.source_id, d.stream_id
    FROM wh_dead_letters AS d
    WHERE d.dead_letter_id = ANY ($dead_letters) AND d.source_table = 'wh_outbox'
), waiting AS MATERIALIZED (
    -- EXISTS might scan the whole event store.
    SELECT w.*, w.is_event OR (SELECT true FROM event_rows AS e WHERE e.event_id = w.message_id) IS NOT NULL AS has_event
    FROM (
        SELECT w.stream_id, w.message_id, w.created_at, w.is_event, w.instance_id, w.lease_expiry, w.emission_position
        FROM unnest($streams::uuid[]) AS stream (id)
        CROSS JOIN LATERAL (SELECT * FROM outbox_rows AS w WHERE w.stream_id = stream.id AND is_in_line(w) OFFSET 0) AS w
        WHERE NOT $full_scan
        UNION ALL
        -- The same rows by a scan. The columns of is_in_line are stored late in the row, so this states it in a form
        -- that the planner thinks costly, and therefore tests after the stream. The nullif is always null.
        SELECT w.stream_id, w.message_id, w.created_at, w.is_event, w.instance_id, w.lease_expiry, w.emission_position
        FROM outbox_rows AS w
        WHERE $full_scan AND w.stream_id = ANY ($streams)
          AND num_nonnulls(w.processed_at, w.published_at, w.coalesce_group, nullif(w.stream_id, w.stream_id)) = 0
        UNION ALL
        -- Rows that wait to be grouped are not in that index. They are scheduled, so idx_outbox_scheduled_for has them.
        SELECT w.stream_id, w.message_id, w.created_at, w.is_event, w.instance_id, w.lease_expiry, w.emission_position
        FROM outbox_rows AS w
        WHERE w.stream_id = ANY ($streams)
          AND w.processed_at IS NULL AND w.scheduled_for IS NOT NULL AND w.coalesce_group IS NOT NULL
    ) AS w
), message AS (
    -- Each message of the streams that is waiting or dead.
    SELECT m.stream_id, m.id, bool_or(m.is_waiting) AS is_waiting
    FROM (
        SELECT w.stream_id, w.message_id AS id, true AS is_waiting FROM waiting AS w
        UNION ALL
        SELECT d.stream_id, d.source_id, false
        FROM wh_dead_letters AS d
        WHERE d.stream_id = ANY ($streams) AND d.source_table = 'wh_outbox' AND stands_for_message(d)
    ) AS m
    GROUP BY m.stream_id, m.id
), gap AS (
    -- Dead messages with equally many waiting rows behind them are in the same gap between two such rows. A replay has
    -- to leave room for the later ones in its gap.
    SELECT m.id, row_number() OVER (PARTITION BY m.stream_id, m.waiting_behind ORDER BY m.id DESC) - 1 AS later_count
    FROM (
        SELECT m.*, count(*) FILTER (WHERE m.is_waiting) OVER (PARTITION BY m.stream_id ORDER BY m.id DESC) AS waiting_behind
        FROM message AS m
        WHERE EXISTS (SELECT FROM waiting)
    ) AS m
    WHERE NOT m.is_waiting
)
SELECT
    d.dead_letter_id,

    -- Where the message can go.
    max(w.created_at) FILTER (WHERE NOT is_after) AS latest_before,
    min(w.created_at) FILTER (WHERE is_after) AS earliest_after,
    max(w.created_at) AS latest,
    max(w.emission_position) FILTER (WHERE NOT is_after) AS position_before,
    min(w.emission_position) FILTER (WHERE is_after) AS position_after,
    coalesce(max(gap.later_count), 0) AS dead_letters_after,
    NOT is_uuid_v7(d.source_id) OR coalesce(bool_or(NOT is_uuid_v7(w.message_id)), false) AS has_unordered_id,
    -- A claim that takes runs of rows orders those with the same time by their ids.
    EXISTS (
        SELECT FROM pg_proc AS p
        WHERE p.proname = 'claim_orphaned_outbox' AND pg_function_is_visible(p.oid) AND 'p_run_length' = ANY (p.proargnames)
    ) AS ties_by_id,

    -- Whether later messages have run, or may be running.
    count(*) FILTER (WHERE is_after) > 0 AS has_waiting_row,
    count(*) FILTER (WHERE is_after AND NOT is_leased(w)) AS unclaimed_after,
    count(*) FILTER (WHERE is_after AND is_leased(w) AND w.instance_id = ANY ($live_instances)) > 0 AS has_live_lease,
    count(*) FILTER (WHERE is_after AND is_leased(w) AND w.instance_id <> ALL ($live_instances)) > 0 AS has_doubtful_lease,
    count(*) FILTER (WHERE NOT w.has_event) > 0 AS has_non_events,
    (
        SELECT true
        FROM event_rows AS own
        JOIN event_rows AS later ON later.stream_id = own.stream_id AND later.version > own.version
        WHERE own.event_id = d.source_id
          AND NOT EXISTS (SELECT FROM outbox_rows AS w WHERE w.message_id = later.event_id AND w.processed_at IS NULL)
          AND NOT EXISTS open_letters_of(later.event_id, later.stream_id)
        LIMIT 1
    ) IS NOT NULL AS later_version_ran
FROM dead AS d
LEFT JOIN gap ON gap.id = d.source_id
LEFT JOIN waiting AS w ON w.stream_id = d.stream_id AND w.message_id <> d.source_id
CROSS JOIN LATERAL (SELECT w.message_id > d.source_id) AS neighbour (is_after)
GROUP BY d.dead_letter_id, d.source_id
