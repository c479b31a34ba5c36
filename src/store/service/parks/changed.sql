-- needs: whizbang_operator
-- Whether an operation of ours ever took one of these messages.
-- $1 message ids
SELECT true FROM whizbang_operator.items AS i WHERE i.message_id = ANY ($1) LIMIT 1
