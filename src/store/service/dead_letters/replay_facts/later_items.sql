-- For each dead projection item, checks whether a later item is waiting or being processed by a live instance. Items are
-- compared by their versions if both have one and the service goes by those, and otherwise by their events' ids.
WITH dead AS MATERIALIZED (
    SELECT d.dead_letter_id, d.stream_id, projection_of(d) AS perspective_name, asked.event_id::text COLLATE "C" AS id,
           CASE WHEN orders_by_version() THEN version_of(asked.event_id) END AS version
    FROM unnest($dead_letters::uuid[], $events::uuid[]) AS asked (dead_letter_id, event_id)
    CROSS JOIN LATERAL dead_letter_by_id(asked.dead_letter_id) AS d
    WHERE is_projection_item(d)
), last AS MATERIALIZED (
    -- Only the last items of a lane matter, so a long one is read once for all of its dead letters.
    SELECT lane.stream_id, lane.perspective_name, w.is_running, max(w.version) AS version, max(w.id) AS id
    FROM (SELECT DISTINCT d.stream_id, d.perspective_name FROM dead AS d) AS lane
    CROSS JOIN LATERAL (
        SELECT w.event_id::text COLLATE "C" AS id, CASE WHEN orders_by_version() THEN version_of(w.event_id) END AS version,
               is_leased(w) AND w.instance_id = ANY ($live_instances) AS is_running
        FROM perspective_rows AS w
        WHERE w.stream_id = lane.stream_id AND w.perspective_name = lane.perspective_name AND is_unprocessed(w)
        OFFSET 0
    ) AS w
    GROUP BY lane.stream_id, lane.perspective_name, w.is_running, w.version IS NULL
)
SELECT d.dead_letter_id, bool_or(last.is_running) IS TRUE AS has_live_lease, count(last.id) > 0 AS has_waiting_row
FROM dead AS d
LEFT JOIN last ON last.stream_id = d.stream_id AND last.perspective_name = d.perspective_name
    AND coalesce(last.version > d.version, last.id > d.id)
GROUP BY d.dead_letter_id
