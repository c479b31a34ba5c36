-- As in migration 0025, but a rule for `replay` also covers `replay --redeliver`.
CREATE OR REPLACE FUNCTION needs_approval(p_action text, p_environment text, p_items bigint) RETURNS boolean LANGUAGE sql STABLE
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
    SELECT p_items > 0 AND (p_action = 'complete' OR EXISTS (
        SELECT FROM policy AS p
        WHERE (p.action = p_action
               OR p.action = 'replay' AND p_action = ANY ('{edit,redeliver,release-cohort,retry-by-service,sweep,unhold}')
               OR p.action = 'any' AND p_action <> ALL ('{acknowledge,migrate,policy,prune,reconcile,runbook}'))
          AND p.environment IN ('any', p_environment)
          AND p.over_items < p_items
    ))
$$;
