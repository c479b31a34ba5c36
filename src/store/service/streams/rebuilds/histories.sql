-- What is left of each stream, and which of the projections it concerns.
WITH queued AS MATERIALIZED (
    SELECT s.stream_id, array_agg(run.projection) AS projections
    FROM (
        SELECT r.run_id, r.payload::jsonb ->> 'PerspectiveName' AS projection
        FROM wh_multi_stream_runs AS r
        WHERE r.completed_at IS NULL AND r.command_type = $command_type
        OFFSET 0
    ) AS run
    JOIN wh_multi_stream_run_streams AS s ON s.run_id = run.run_id
    WHERE s.stream_id = ANY ($streams) AND s.outcome IS NULL AND run.projection = ANY ($projections)
    GROUP BY s.stream_id
)
SELECT asked.id AS stream_id, stored.first_version, stored.lacks_body IS TRUE AS lacks_body,
       stored.is_ephemeral IS TRUE AS is_ephemeral, (lifecycle.has_lost_events OR stored.has_gap) IS TRUE AS has_lost_events,
       (lifecycle.state = 'Archived') IS TRUE AS is_archived,
       (SELECT true FROM purge_markers AS p WHERE p.stream_id = asked.id AND p.perspective_name = '*') IS TRUE AS is_purged,
       queued.stream_id IS NOT NULL AS is_queued,
       ARRAY(
           SELECT chosen.name
           FROM unnest($projections::text[]) AS chosen (name)
           WHERE chosen.name <> ALL (coalesce(queued.projections, '{}'))
             -- An upcaster can give a projection events whose stored type it doesn't handle.
             AND coalesce(
                 (SELECT true FROM wh_perspective_cursors AS c
                  WHERE c.stream_id = asked.id AND c.perspective_name = chosen.name AND c.last_event_id IS NOT NULL),
                 (SELECT true FROM wh_message_associations AS a
                  WHERE a.association_type = 'perspective' AND a.target_name = chosen.name
                    AND a.normalized_message_type = ANY (stored.types)
                  LIMIT 1))
       ) AS projections
FROM unnest($streams::uuid[]) WITH ORDINALITY AS asked (id, place)
CROSS JOIN LATERAL (
    SELECT min(e.version) AS first_version, count(*) <= max(e.version) - min(e.version) AS has_gap,
           array_agg(DISTINCT e.event_type::text) AS types,
           bool_or(is_ephemeral(e.flags) OR is_compacted(e.flags)) AS is_ephemeral,
           bool_or((SELECT b.event_data IS NOT NULL FROM wh_event_body AS b WHERE b.event_id = e.event_id) IS NOT TRUE)
               AS lacks_body
    FROM event_rows AS e
    WHERE e.stream_id = asked.id
) AS stored
LEFT JOIN LATERAL (
    SELECT l.state, has_lost_events(l) AS has_lost_events FROM stream_lifecycle AS l WHERE l.stream_id = asked.id OFFSET 0
) AS lifecycle ON true
LEFT JOIN queued ON queued.stream_id = asked.id
ORDER BY asked.place
