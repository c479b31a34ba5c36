-- needs: whizbang_operator
-- Lists the approval rules.
SELECT p.action, p.environment, p.over_items
FROM whizbang_operator.policy AS p
ORDER BY p.action = 'any', p.action, p.environment
