-- needs: whizbang_operator
-- Returns a row if operations.sql has anything to find for a message without dead letters.
-- $1 message
SELECT true FROM whizbang_operator.items AS i WHERE i.message_id = $1 OR (i.named = ($1)::text AND i.message_id IS NULL)
UNION ALL
SELECT true FROM whizbang_operator.operations AS o WHERE o.action = 'edit' AND o.parameters ->> 'message_id' = ($1)::text
LIMIT 1
