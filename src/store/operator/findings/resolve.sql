-- Resolves open findings. The resolution covers their current details.
WITH resolved AS (
    UPDATE whizbang_operator.findings AS f SET
        state = 'resolved', resolved_digest = f.digest, evidence = $evidence, operation_id = $operation,
        changed_at = now()
    FROM unnest($findings::uuid[], $expected_digests::text[]) AS item (id, digest)
    WHERE f.finding_id = item.id AND f.digest = item.digest AND f.state = 'open'
    RETURNING f.finding_id, f.details
), recorded AS (
    INSERT INTO whizbang_operator.finding_changes (finding_id, at, change, details, operation_id)
    SELECT r.finding_id, now(), 'resolved', r.details, $operation FROM resolved AS r
)
SELECT r.finding_id AS id FROM resolved AS r
