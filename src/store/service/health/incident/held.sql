-- Counts the dead letters that pass the filter by the line of their notes that holds them, or else by the last line
-- (see holder.rs). The lines of one decision differ only in their time, which comes first.
, noted AS (
    SELECT left(coalesce(substring(d.operator_notes COLLATE "default" FROM '^(?:.*\n)?([^\n]*: (?:hold|promote): [^\n]*)'),
                         substring(d.operator_notes COLLATE "default" FROM '[^\n]*$'), ''), 1000) AS line
    FROM passing AS d
)
SELECT min(line) AS line, count(*) AS count
FROM noted
GROUP BY regexp_replace(line, '^[0-9T:-]+Z ', '')
ORDER BY 1 DESC
LIMIT $limit
