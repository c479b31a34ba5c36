-- needs: function wh_recover_dead_letter
-- The service's own recovery, one call a dead letter. It takes only pending ones (service/writes/replay/make_pending.sql).
-- $1 dead letters  $2 number of partitions
SELECT item.id, wh_recover_dead_letter(item.id, $2) AS recovered FROM unnest($1::uuid[]) AS item (id)
