-- needs: whizbang_operator
-- The expected and the actual end of the chain.
SELECT h.sequence, h.hash, (SELECT max(a.sequence) FROM whizbang_operator.audit AS a) AS last
FROM whizbang_operator.audit_head AS h
