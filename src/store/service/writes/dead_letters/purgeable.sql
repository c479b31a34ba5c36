-- needs: wh_dead_letters
-- Those of these dead letters that are finished. One whose envelope or metadata is JSON null stays: older versions of this program
-- could not bring it back.
-- $1 ids
SELECT d.dead_letter_id AS id
FROM wh_dead_letters AS d
WHERE d.dead_letter_id = ANY ($1)
  AND (d.recovered_at IS NOT NULL OR d.recovery_status IN (3, 4))
  AND jsonb_typeof(d.envelope) <> 'null'
  AND jsonb_typeof(d.metadata) <> 'null'
