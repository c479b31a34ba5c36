-- What has become of each stream and projection of an operation, including any later rebuild of them.
SELECT i.stream_id, asked.projection, coalesce(s.run_id, asked.run_id::uuid) AS run_id, s.run_id IS NOT NULL AS is_recorded,
       s.outcome::int AS result, s.was_disturbed IS TRUE AS was_disturbed,
       CASE WHEN s.outcome IS DISTINCT FROM 1 THEN error_start(s.error) END AS error,
       ARRAY(
           SELECT d.dead_letter_id FROM wh_dead_letters AS d
           WHERE s.outcome = 1 AND d.stream_id = i.stream_id AND is_projection_item(d) AND projection_of(d) = asked.projection
             AND is_open(d) AND NOT is_replaced(d) AND d.dead_lettered_at < s.completed_at
           ORDER BY d.dead_letter_id
       ) AS covered_letters
FROM whizbang_operator.items AS i
CROSS JOIN LATERAL jsonb_each_text(i.after -> 'runs') AS asked (projection, run_id)
LEFT JOIN latest_rebuild AS s ON s.stream_id = i.stream_id AND s.projection = asked.projection
WHERE i.operation_id = $operation AND i.result = 'done'
ORDER BY i.ordinal, asked.projection
