-- needs: whizbang_operator
-- Returns a row if any of our operations involved one of these messages.
-- $1 message ids
SELECT true FROM whizbang_operator.items AS i WHERE i.message_id = ANY ($1) LIMIT 1
