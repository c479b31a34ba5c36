-- Whether the schema is a stand-alone one that no instance has used. On a service's own schema, an empty table of
-- instances proves nothing, because one that stops cleanly deletes its row (facts §1.7).
--
-- The CASE keeps the scans away from a schema that is in use.
SELECT CASE
    WHEN stand_alone_mark() IS NULL THEN false
    WHEN EXISTS (SELECT FROM wh_service_instances) OR EXISTS (SELECT FROM wh_instance_evictions)
        OR EXISTS (SELECT FROM wh_log) OR EXISTS (SELECT FROM wh_active_streams)
        OR EXISTS (SELECT FROM wh_perspective_cursors) THEN false
    ELSE NOT EXISTS (SELECT FROM outbox_rows AS w WHERE num_nonnulls(w.instance_id, w.published_at, w.processed_at) > 0)
        AND NOT EXISTS (SELECT FROM inbox_states AS w WHERE num_nonnulls(w.instance_id, w.processed_at) > 0)
        AND NOT EXISTS (SELECT FROM perspective_rows AS w WHERE num_nonnulls(w.instance_id, w.processed_at) > 0)
        AND NOT EXISTS (SELECT FROM wh_dead_letters AS d WHERE num_nonnulls(d.dead_lettered_by, d.recovered_at) > 0)
END AS never_ran
