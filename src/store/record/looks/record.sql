-- needs: whizbang_operator
-- Records who viewed message contents, if the policy requires it.
-- $1 who looked at what, by the columns of operations  $2 how many messages; null: not known
SELECT whizbang_operator.record_look($1, $2) AS recorded
