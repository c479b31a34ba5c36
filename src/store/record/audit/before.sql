-- needs: whizbang_operator
-- The sequence number at a given distance from the end of the chain.
-- $1 how far
SELECT h.sequence - $1 FROM whizbang_operator.audit_head AS h
