-- Reads the transaction's start time and the backend's pid. The time is in microseconds since 1970, because the date
-- format is not set yet.
SELECT (extract(epoch FROM pg_catalog.now()) * 1000000)::bigint AS now, pg_catalog.pg_backend_pid() AS pid,
       pg_catalog.pg_is_in_recovery() AS standby, session_user::text AS role,
       nullif(pg_catalog.current_setting('whizbang.marked_services', true), '')::json AS marked_services,
       nullif(pg_catalog.current_setting('whizbang.versions', true), '')::json AS recorded_versions,
       -- This statement takes the snapshot, which would block the service's vacuum if we fell silent after it.
       pg_catalog.set_config('idle_in_transaction_session_timeout', '15s', true),
       -- The server parses a whole message before it runs any of it, so this can't wait for the other settings, which
       -- share a message with statements. For the same reason, this file must not contain a backslash.
       pg_catalog.set_config('standard_conforming_strings', 'on', true);
-- Describes the service schemas of this database. It is sent with BEGIN, so it takes no parameters.
--
-- Every relation that whizbang adapts to is listed. The first list has those whose columns matter, each of which
-- costs a column lookup. "operations" and "items" reveal our own schema, where to_regclass would fail for a role
-- without USAGE. The query uses few catalogs and no joins, because a new backend must load all that it touches.
SELECT c.relnamespace::pg_catalog.regnamespace::text AS schema, c.relname::text AS relation,
       -- Name resolution silently skips a schema without USAGE.
       pg_catalog.has_schema_privilege(c.relnamespace, 'USAGE') AS usable,
       -- A role's grants may be older than a table or function.
       pg_catalog.has_table_privilege(c.oid, 'SELECT') AS readable,
       CASE WHEN c.relname = ANY ('{
           wh_outbox, wh_inbox, wh_inbox_state, wh_perspective_events, wh_dead_letters, wh_event_store,
           wh_message_deduplication, wh_receptor_processing, wh_schedule_runs
       }'::name[]) THEN ARRAY(
           -- Mark the columns that have a default or are NOT NULL.
           SELECT CASE WHEN a.atthasdef OR a.attnotnull THEN '!' ELSE ' ' END || a.attname
           FROM pg_catalog.pg_attribute AS a
           WHERE a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped
       ) END AS columns,
       CASE WHEN c.relname = ANY ('{
           wh_outbox, wh_inbox, wh_inbox_state, wh_perspective_events, wh_dead_letters
       }'::name[]) THEN ARRAY(
           SELECT t.tgname FROM pg_catalog.pg_trigger AS t WHERE t.tgrelid = c.oid AND NOT t.tgisinternal
       ) END AS triggers,
       c.reltuples, pg_catalog.has_table_privilege(c.oid, 'INSERT') AS insertable,
       c.relrowsecurity AND pg_catalog.row_security_active(c.oid) AS filtered
FROM pg_catalog.pg_class AS c
WHERE c.relname = ANY ('{
    wh_outbox, wh_inbox, wh_inbox_state, wh_perspective_events, wh_perspective_cursors, wh_active_streams,
    wh_dead_letters, wh_dlq_probe_campaigns, wh_stack_frames, wh_stack_links, wh_event_store, wh_event_body,
    wh_message_deduplication, wh_message_associations, wh_receptor_processing, wh_schedules, wh_schedule_runs,
    wh_service_instances, wh_instance_evictions, wh_service_config, wh_settings, wh_schema_versions,
    wh_log, wh_schema_migrations, wh_partition_ownership, wh_stream_purge_markers, wh_stream_lifecycle,
    wh_archive_restore_requests, wh_receptor_handled, wh_receptor_handled_coverage, wh_perspective_applied,
    wh_collective_apply_progress, wh_mixed_stream_allowances, wh_message_type_registry,
    wh_role_assignments, wh_published_partition_assignment, wh_perspective_registry, wh_unique_emission_claims,
    wh_multi_stream_runs, wh_multi_stream_run_streams, wh_perspective_snapshots,
    wh_lock_waiters, wh_operating_state, wh_operating_state_history, wh_operating_fleet_instances,
    operations, items, all_items, masked_items, requests, notifications,
    idx_outbox_stream_run, wh_dead_letters_source_lookup_idx, findings_probed_idx
}'::name[])
UNION ALL
-- The service functions that whizbang adapts to.
SELECT p.pronamespace::pg_catalog.regnamespace::text,
       CASE p.proname WHEN 'claim_orphaned_outbox' THEN 'claim_in_runs'
                      WHEN 'move_to_dead_letters' THEN 'broken_move'
                      ELSE p.proname::text END || '()',
       pg_catalog.has_schema_privilege(p.pronamespace, 'USAGE'), pg_catalog.has_function_privilege(p.oid, 'EXECUTE'),
       NULL, NULL, NULL, false, false
FROM pg_catalog.pg_proc AS p
WHERE p.proname = ANY ('{
    wh_instance_may_claim, wh_role_is_held, wh_partition_map_is_valid,
    wh_instance_is_live, ring_doorbells, release_held_dead_letter_cohort,
    fetch_outbox_batch, fetch_outbox_batch_in_stream_order,
    claim_orphaned_outbox, move_to_dead_letters, submit_request, needs_approval, wh_record_multi_stream_run
}'::name[])
  -- Every service has the first two. They are listed, under other names, only if the claim takes a stream's rows in runs,
  -- and if the move is broken: it compares its argument with a table's name that a driver has qualified with the schema.
  AND CASE p.proname WHEN 'claim_orphaned_outbox' THEN 'p_run_length' = ANY (p.proargnames)
                     WHEN 'move_to_dead_letters' THEN pg_catalog.strpos(p.prosrc, '.wh_outbox'' THEN') > 0
                     WHEN 'needs_approval' THEN pg_catalog.strpos(p.prosrc, 'redeliver') > 0
                     ELSE true END;
