-- Returns a row if the change must leave out the work row `p`, because someone has postponed it.
SELECT found.kind, postponer_name(found, $actor::text) AS actor, is_own(found, $actor, $role::text) AS is_own
FROM row_postponements_of(p, $service::text) AS found
WHERE $spared_kinds::text[] IS NOT NULL AND is_spared(found, $actor) AND found.until > $runs_at::timestamptz
  AND NOT ($joins_parks::boolean AND found.kind = 'parked' AND NOT is_own(found, $actor, $role))
ORDER BY found.until DESC
LIMIT 1
