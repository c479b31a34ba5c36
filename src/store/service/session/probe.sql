-- When the transaction began, in microseconds since 1970, for it is not settled yet how times are written; and who serves it.
SELECT (extract(epoch FROM pg_catalog.now()) * 1000000)::bigint AS now, pg_catalog.pg_backend_pid() AS pid;
-- What the service schemas of this database have; sent along with BEGIN, so it takes no parameters.
-- Every relation that the program adapts to is named, at first those to whose columns it does: each of these costs a look
-- at them. "operations" and "items" tell of our own schema; asking to_regclass would be an error for a role that may not use it.
-- Kept to few catalogs and no join: a new backend has to load all it touches.
SELECT c.relnamespace::pg_catalog.regnamespace::text AS schema, c.relname::text AS relation,
       -- A schema that may not be used is passed over in the search of names, as if nothing were there.
       pg_catalog.has_schema_privilege(c.relnamespace, 'USAGE') AS usable,
       -- Whether our own records may be read, and tables that the service got late, which a role may have no grant for; for the
       -- others the statements themselves tell.
       c.relname = ANY ('{operations, items, wh_partition_ownership, wh_dlq_probe_campaigns}'::name[]) AND pg_catalog.has_table_privilege(c.oid, 'SELECT') AS readable,
       CASE WHEN c.relname = ANY ('{
           wh_outbox, wh_inbox, wh_inbox_state, wh_perspective_events, wh_dead_letters, wh_event_store,
           wh_message_deduplication, wh_receptor_processing, wh_schedule_runs, wh_schema_versions
       }'::name[]) THEN ARRAY(
           -- Marked is what a row gets a value for, or needs one, where it is put in without the column.
           SELECT CASE WHEN a.atthasdef OR a.attnotnull THEN '!' ELSE ' ' END || a.attname
           FROM pg_catalog.pg_attribute AS a
           WHERE a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped
       ) END AS columns,
       CASE WHEN c.relname = ANY ('{
           wh_outbox, wh_inbox, wh_inbox_state, wh_perspective_events, wh_dead_letters
       }'::name[]) THEN ARRAY(
           SELECT t.tgname FROM pg_catalog.pg_trigger AS t WHERE t.tgrelid = c.oid AND NOT t.tgisinternal
       ) END AS triggers
FROM pg_catalog.pg_class AS c
WHERE c.relname = ANY ('{
    wh_outbox, wh_inbox, wh_inbox_state, wh_perspective_events, wh_perspective_cursors, wh_active_streams,
    wh_dead_letters, wh_dlq_probe_campaigns, wh_stack_frames, wh_stack_links, wh_event_store, wh_event_body,
    wh_message_deduplication, wh_message_associations, wh_receptor_processing, wh_schedules, wh_schedule_runs,
    wh_service_instances, wh_instance_evictions, wh_service_config, wh_settings, wh_schema_versions,
    wh_schema_migrations, wh_partition_ownership, operations, items, approvals, findings, repairs, pruned,
    idx_outbox_stream_run, wh_dead_letters_source_lookup_idx
}'::name[])
UNION ALL
-- The functions of the service whose presence decides how something is done.
SELECT p.pronamespace::pg_catalog.regnamespace::text, p.proname::text || '()',
       pg_catalog.has_schema_privilege(p.pronamespace, 'USAGE'), false, NULL, NULL
FROM pg_catalog.pg_proc AS p
WHERE p.proname = ANY ('{wh_instance_is_live, ring_doorbells, release_held_dead_letter_cohort}'::name[]);
