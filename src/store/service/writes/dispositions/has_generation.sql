-- Whether one of the recent generations may be the running one. A default generation can't be if the schema has since been
-- migrated by another version of the library (facts §15.5).
SELECT count(*) > 0
FROM recent_generations AS recent
WHERE (substring(recent.generation COLLATE "default" FROM '^whizbang/([^+]*)') <> (
    SELECT v.library_version FROM schema_versions AS v
    WHERE v.library_version COLLATE "default" ~ '^[0-9]' ORDER BY v.id DESC LIMIT 1
)) IS NOT TRUE
