-- needs: whizbang_operator
-- Removes an approval rule.
-- $1 action  $2 environment
DELETE FROM whizbang_operator.policy AS p WHERE p.action = $1 AND p.environment = $2
