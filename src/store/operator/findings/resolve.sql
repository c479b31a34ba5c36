-- Resolves open findings. The resolution covers their current details.
-- $1 operation  $2 evidence  $3 findings  $4 the digests that they must still have
WITH resolved AS (
    UPDATE whizbang_operator.findings AS f SET
        state = 'resolved', resolved_digest = f.digest, evidence = $2, operation_id = $1, changed_at = now()
    FROM unnest($3::uuid[], $4::text[]) AS item (id, digest)
    WHERE f.finding_id = item.id AND f.digest = item.digest AND f.state = 'open'
    RETURNING f.finding_id, f.details
), recorded AS (
    INSERT INTO whizbang_operator.finding_changes (finding_id, at, change, details, operation_id)
    SELECT r.finding_id, now(), 'resolved', r.details, $1 FROM resolved AS r
)
SELECT r.finding_id AS id FROM resolved AS r
