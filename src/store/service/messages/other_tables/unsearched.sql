-- Lists the existing tables that are too large to search without an index.
SELECT large.name
FROM unnest('{wh_receptor_processing,wh_schedule_runs}'::text[]) AS large (name)
WHERE NOT is_searchable_log(to_regclass(large.name))
