-- needs: whizbang_operator
-- The progress of a canary: its remaining members, its done items, whether later members were started, and the lowest
-- item ordinal, below which a further canary goes.
-- $1 operation  $2 the canary is below this ordinal
SELECT (SELECT count(*) FROM whizbang_operator.members AS m WHERE m.operation_id = $1 AND m.ordinal < $2) AS left_to_do,
       (SELECT count(*) FROM whizbang_operator.items AS i
        WHERE i.operation_id = $1 AND i.ordinal < $2 AND i.result = 'done') AS done,
       EXISTS (SELECT FROM whizbang_operator.items AS i WHERE i.operation_id = $1 AND i.ordinal >= 0) AS passed,
       (SELECT least(min(i.ordinal), 0) FROM whizbang_operator.items AS i WHERE i.operation_id = $1) AS first
