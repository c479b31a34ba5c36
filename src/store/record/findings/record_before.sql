-- needs: whizbang_operator
-- Records the before-images of findings.
-- $1 operation  $2 ordinals of the items  $3 findings
INSERT INTO whizbang_operator.items (operation_id, ordinal, named, source_table, message_id, before)
SELECT $1, item.ordinal, item.id::text, 'finding', f.finding_id, to_jsonb(f)
FROM unnest($2::int[], $3::uuid[]) AS item (ordinal, id)
JOIN whizbang_operator.findings AS f ON f.finding_id = item.id
