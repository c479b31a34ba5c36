-- Dead letters of the service that are in public as well, unless both are recovered (facts §0, migration 105).
SELECT d.dead_letter_id::text AS key,
       jsonb_build_object(
           'message_id', d.source_id, 'message_type', d.message_type,
           'recovered_in_service', d.recovered_at IS NOT NULL, 'recovered_in_public', twin.recovered_at IS NOT NULL
       ) AS details
FROM wh_dead_letters AS d
JOIN public.wh_dead_letters AS twin USING (dead_letter_id)
WHERE d.recovered_at IS NULL OR twin.recovered_at IS NULL
ORDER BY d.dead_letter_id
LIMIT $limit
