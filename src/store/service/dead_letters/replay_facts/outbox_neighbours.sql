-- Finds the waiting rows around outbox messages in their streams, and whether later events are still waiting. All
-- streams are read together, because each query scans the table if idx_outbox_stream_run is missing. Rows awaiting
-- coalescing are not in that index, but they are scheduled, so idx_outbox_scheduled_for finds them. A UUID's version
-- digit is its 15th character.
WITH dead AS MATERIALIZED (
    SELECT d.dead_letter_id, d.source_id, d.stream_id
    FROM wh_dead_letters AS d
    WHERE d.dead_letter_id = ANY ($dead_letters) AND d.source_table = 'wh_outbox'
), waiting AS MATERIALIZED (
    SELECT row.*,
           -- Use scalar subqueries here and below, because EXISTS may scan the whole table first.
           NOT row.is_event AND (SELECT e.event_id FROM wh_event_store AS e WHERE e.event_id = row.message_id) IS NULL AS no_event
    FROM (
        SELECT w.stream_id, w.message_id, w.created_at, w.is_event, w.instance_id, w.lease_expiry, w.emission_position
        FROM unnest($streams::uuid[]) AS stream (id)
        CROSS JOIN LATERAL (
            SELECT * FROM outbox_rows AS w
            WHERE w.stream_id = stream.id AND is_in_line(w)
            OFFSET 0
        ) AS w
        WHERE NOT $full_scan
        UNION ALL
        -- The scan tests the stream first, because the other columns are stored late in the row.
        SELECT w.stream_id, w.message_id, w.created_at, w.is_event, w.instance_id, w.lease_expiry, w.emission_position
        FROM outbox_rows AS w
        WHERE $full_scan AND w.stream_id = ANY ($streams)
          AND num_nonnulls(w.processed_at, w.published_at, w.coalesce_group, nullif(w.stream_id, w.stream_id)) = 0
        UNION ALL
        SELECT w.stream_id, w.message_id, w.created_at, w.is_event, w.instance_id, w.lease_expiry, w.emission_position
        FROM outbox_rows AS w
        WHERE w.stream_id = ANY ($streams)
          AND w.processed_at IS NULL AND w.scheduled_for IS NOT NULL AND w.coalesce_group IS NOT NULL
    ) AS row
), line AS (
    -- Each stream's waiting rows and dead letters in id order, with the number of waiting rows behind each.
    SELECT row.id, row.stream_id, row.waits,
           count(*) FILTER (WHERE row.waits) OVER (PARTITION BY row.stream_id ORDER BY row.id DESC) AS behind
    FROM (
        SELECT member.stream_id, member.id, bool_or(member.waits) AS waits
        FROM (
            SELECT w.stream_id, w.message_id AS id, true AS waits FROM waiting AS w
            UNION ALL
            SELECT d.stream_id, d.source_id, false
            FROM wh_dead_letters AS d
            WHERE d.stream_id = ANY ($streams) AND d.source_table = 'wh_outbox' AND stands_for_message(d)
        ) AS member
        GROUP BY member.stream_id, member.id
    ) AS row
    WHERE EXISTS (SELECT FROM waiting)
), dead_between AS (
    SELECT line.id, row_number() OVER (PARTITION BY line.stream_id, line.behind ORDER BY line.id DESC) - 1 AS dead_after
    FROM line
    WHERE NOT line.waits
)
SELECT
    d.dead_letter_id,
    max(w.created_at) FILTER (WHERE w.message_id < d.source_id) AS latest_before,
    min(w.created_at) FILTER (WHERE w.message_id > d.source_id) AS earliest_after,
    max(w.created_at) AS last,
    max(w.emission_position) FILTER (WHERE w.message_id < d.source_id) AS position_before,
    min(w.emission_position) FILTER (WHERE w.message_id > d.source_id) AS position_after,
    coalesce(max(between_them.dead_after), 0) AS dead_after,
    EXISTS (
        SELECT FROM pg_proc AS p
        WHERE p.proname = 'claim_orphaned_outbox' AND pg_function_is_visible(p.oid) AND 'p_run_length' = ANY (p.proargnames)
    ) AS ties_by_id,
    coalesce(bool_or(NOT is_uuid_v7(w.message_id)), false) AS unordered,
    coalesce(bool_or(w.instance_id = ANY ($live_instances)) FILTER (WHERE later.leased), false) AS leased,
    coalesce(bool_or(w.instance_id <> ALL ($live_instances)) FILTER (WHERE later.leased), false) AS held,
    coalesce(bool_or(w.no_event), false) AS mixed,
    count(*) FILTER (WHERE w.message_id > d.source_id) > 0 AS waits,
    count(*) FILTER (WHERE w.message_id > d.source_id AND NOT later.leased) AS unclaimed_after,
    (
        SELECT true
        FROM wh_event_store AS own
        JOIN wh_event_store AS later ON later.stream_id = own.stream_id AND later.version > own.version
        WHERE own.event_id = d.source_id
          AND NOT EXISTS (
              SELECT FROM outbox_rows AS w WHERE w.message_id = later.event_id AND w.processed_at IS NULL
          )
          AND NOT EXISTS (
              SELECT FROM wh_dead_letters AS dead
              WHERE dead.stream_id = later.stream_id
                AND dead.source_table = 'wh_outbox'
                AND dead.source_id = later.event_id
                AND stands_for_message(dead) AND NOT is_detached(dead)
          )
        LIMIT 1
    ) IS NOT NULL AS version_gone
FROM dead AS d
LEFT JOIN dead_between AS between_them ON between_them.id = d.source_id
LEFT JOIN waiting AS w ON w.stream_id = d.stream_id AND w.message_id <> d.source_id
CROSS JOIN LATERAL (
    SELECT w.message_id > d.source_id AND is_leased(w) AS leased
) AS later
GROUP BY d.dead_letter_id, d.source_id
