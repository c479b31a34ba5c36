-- Returns a row if the change must leave out the work row `p`, because someone else has postponed it. A release ends only
-- the last postponement.
SELECT found.kind, postponer_name(found, $actor::text) AS actor, found.reason
FROM row_postponements_of(p, $service::text) AS found
WHERE $spared_kinds::text[] IS NOT NULL AND found.kind = ANY ($spared_kinds) AND NOT is_own(found, $actor, $role::text)
  AND found.until > $runs_at::timestamptz AND (NOT $is_release::boolean OR found.until = p.scheduled_for)
ORDER BY found.until DESC
LIMIT 1
