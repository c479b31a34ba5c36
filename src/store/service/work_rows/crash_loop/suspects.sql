-- The messages that were running in the most crashes, if that was at least two. The outbox is left out, because its rows
-- lose attempts in the same way while the broker is down. No queue is read unless instances have crashed.
WITH instance AS MATERIALIZED (
    SELECT i.instance_id, i.has_stopped, i.is_probably_dead, shows_life(i) AND NOT i.has_stopped AS is_live,
           i.last_heartbeat_at + make_interval(secs => i.liveness_window_seconds) AS silent_from
    FROM instance_rows AS i
), crash AS MATERIALIZED (
    -- Each has happened at or before its time. An instance that shuts down says so in the log.
    SELECT gone.at
    FROM (
        SELECT i.instance_id, least(i.silent_from, now()) FROM instance AS i
        WHERE NOT i.has_stopped AND (i.is_probably_dead OR NOT i.is_live)
        UNION ALL
        SELECT e.instance_id, e.evicted_at FROM instance_evictions AS e
        WHERE e.instance_id NOT IN (SELECT i.instance_id FROM instance AS i)
    ) AS gone (instance_id, at)
    WHERE gone.at > now() - interval '1 hour'
      AND (SELECT true FROM service_log AS l WHERE l.message_id = gone.instance_id AND l.source = 'shutdown' LIMIT 1) IS NULL
), candidate AS (
    SELECT w.source_table, w.message_id, w.stream_id, w.created_at, w.perspective_name, holder.is_live IS TRUE AS needs_steal,
           least(w.attempts - (holder.is_live AND holder.is_probably_dead IS NOT TRUE)::int,
                 (SELECT count(*) FROM crash WHERE crash.at > w.created_at)) AS crash_count
    FROM (
        SELECT 'wh_inbox' AS source_table, s.message_id, s.stream_id, s.received_at AS created_at, NULL::text AS perspective_name,
               s.attempts, queue_state_columns(s)
        FROM inbox_states AS s
        UNION ALL
        SELECT 'wh_perspective_events', p.event_work_id, p.stream_id, p.created_at, p.perspective_name, p.attempts,
               queue_state_columns(p)
        FROM perspective_rows AS p
    ) AS w
    CROSS JOIN LATERAL (
        SELECT count(*) > 0 AS is_live, bool_or(i.is_probably_dead) AS is_probably_dead
        FROM instance AS i WHERE i.instance_id = w.instance_id AND i.is_live AND is_leased(w)
    ) AS holder
    WHERE (SELECT count(*) FROM crash) >= 2
      AND w.processed_at IS NULL AND w.attempts >= 2 AND is_due(w) AND NOT has_failed(w)
      AND (w.error IS NULL OR has_reason(w, 'lease-expired'))
), suspect AS (
    SELECT c.* FROM candidate AS c
    WHERE c.crash_count >= 2
    ORDER BY c.crash_count DESC
    FETCH FIRST 1 ROW WITH TIES
)
SELECT s.source_table, s.message_id, s.stream_id, s.crash_count, s.needs_steal,
       coalesce(s.perspective_name, (SELECT w.message_type::text FROM inbox_rows AS w WHERE w.message_id = s.message_id), '') AS name
FROM suspect AS s
ORDER BY s.created_at, s.message_id
