-- The images that dead letters would have after a replay that leaves them to the service (facts §3.4).
SELECT d.dead_letter_id AS id,
       (to_jsonb(d) - 'envelope' - 'metadata') || if_marks_holds('{"held_by_operator": false}'::jsonb, '{}'::jsonb) || CASE
           WHEN item.is_handed_over THEN jsonb_build_object(
               'recovery_status', status_code('pending'), 'recovery_attempts', 0, 'next_recovery_at', now(),
               'operator_disposition', disposition_code('retry-now'), 'stream_id', coalesce(item.stream_id, d.stream_id))
           ELSE jsonb_build_object(
               'recovery_status', status_code('recovering'), 'recovery_attempts', d.recovery_attempts + 1,
               'last_recovery_at', now(), 'next_recovery_at', 'infinity',
               'retried_on_generations', retried_on_also(d, recent_generations))
       END AS image
FROM unnest($dead_letters::uuid[], $streams::uuid[], $handed_over::boolean[]) AS item (id, stream_id, is_handed_over)
CROSS JOIN LATERAL (dead_letter_by_id(item.id)) AS d
