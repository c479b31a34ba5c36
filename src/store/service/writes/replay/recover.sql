-- needs: function wh_recover_dead_letter
-- Calls the service's recovery for each dead letter. It accepts only pending ones (see make_pending.sql).
-- $1 dead letters  $2 number of partitions
SELECT item.id, wh_recover_dead_letter(item.id, $2) AS recovered FROM unnest($1::uuid[]) AS item (id)
