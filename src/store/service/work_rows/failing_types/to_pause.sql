-- The rows of the types and tenants to pause, if they are due or are among those that have just failed, and the rows that
-- join a pause. An unstored inbox event is left out, because the events behind it would use up the instance's budget
-- (facts §18.3).
SELECT c.source_table, c.message_id, c.tries, c.created_at
FROM (
    SELECT p.source_table, p.message_id, p.tries, p.created_at
    FROM passing AS p
    JOIN unnest($paused_tables::text[], $paused_types::text[], $for_all_tenants::boolean[], $paused_tenants::text[])
        AS pause (source_table, type, is_for_all_tenants, tenant)
        ON pause.source_table = p.source_table AND pause.type = queued_type_of(p)
    WHERE p.source_table = ANY ($paused_tables)
      AND (pause.is_for_all_tenants OR p.tenant IS NOT DISTINCT FROM pause.tenant)
      AND (NOT has_own_wait(p) OR has_retry_wait(p) AND p.message_id IN (SELECT unnest($failed_ids::uuid[])))
    UNION
    SELECT p.source_table, p.message_id, p.tries, p.created_at
    FROM passing AS p
    WHERE p.message_id = ANY ($joining_ids::uuid[]) AND is_backing_off(p)
) AS c
WHERE (
    SELECT true FROM inbox_states AS s WHERE c.source_table = 'wh_inbox' AND s.message_id = c.message_id AND s.is_unstored
) IS NULL
