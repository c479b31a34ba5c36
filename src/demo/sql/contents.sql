-- Describes a few of the objects that the current database has beyond those of a new one. PostgreSQL's own objects have
-- ids below 16384, and the schemas that begin with pg_ only hold temporary tables and the overflow of other tables.
WITH object (class, id) AS (
    SELECT tableoid, oid FROM pg_namespace WHERE oid >= 16384 AND nspname <> 'public' AND nspname !~ '^pg_'
    UNION ALL
    SELECT d.classid, d.objid
    FROM pg_depend AS d
    JOIN pg_namespace AS n ON d.refclassid = n.tableoid AND d.refobjid = n.oid
    WHERE d.objid >= 16384 AND n.nspname !~ '^pg_'
    UNION ALL
    SELECT tableoid, oid FROM pg_extension WHERE extname <> 'plpgsql'
    UNION ALL
    SELECT 'pg_largeobject'::regclass, oid FROM pg_largeobject_metadata
    UNION ALL
    SELECT tableoid, oid FROM pg_event_trigger
    UNION ALL
    SELECT tableoid, oid FROM pg_publication
    UNION ALL
    SELECT tableoid, oid FROM pg_foreign_data_wrapper
    UNION ALL
    SELECT tableoid, oid FROM pg_cast WHERE oid >= 16384
    UNION ALL
    -- pg_depend doesn't record what is in pg_catalog.
    SELECT tableoid, oid FROM pg_proc WHERE oid >= 16384 AND pronamespace = 'pg_catalog'::regnamespace
    UNION ALL
    SELECT 'pg_subscription'::regclass, oid FROM pg_subscription
    WHERE subdbid = (SELECT oid FROM pg_database WHERE datname = current_database())
)
SELECT ARRAY(SELECT pg_describe_object(class, id, 0) FROM object LIMIT 3) AS examples,
       (SELECT datistemplate FROM pg_database WHERE datname = current_database()) AS is_template,
       EXISTS (SELECT FROM pg_namespace
               WHERE nspname = 'orders' AND obj_description(oid, 'pg_namespace') = 'The sample incident of `whizbang demo`') AS has_demo
