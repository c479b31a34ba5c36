-- Counts an operation's would-be members by table, reason and type, for read-only roles. The conditions match
-- choose_dead_letters.sql, choose_swept.sql and choose_finished.sql.
-- $23 generation of a sweep (null: no sweep)  $24 statuses that the sweep leaves alone  $25 only finished ones
SELECT d.source_table, d.failure_reason, d.message_type,
       count(*) AS count, min(d.dead_lettered_at) AS oldest_at, max(d.dead_lettered_at) AS newest_at
FROM matching AS d
WHERE d.no_op IS NULL
  AND ($23::text IS NULL OR d.recovered_at IS NULL
       AND d.recovery_status <> ALL ($24::int[])
       AND d.operator_disposition <> 2
       AND $23 <> ALL (d.retried_on_generations))
  AND (NOT $25 OR d.recovered_at < $11 OR d.recovered_at IS NULL AND d.recovery_status IN (3, 4))
GROUP BY 1, 2, 3
