-- needs: whizbang_operator
-- The number that is so far before the last one of the chain.
-- $1 how far
SELECT h.sequence - $1 FROM whizbang_operator.audit_head AS h
