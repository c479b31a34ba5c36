-- needs: whizbang_operator
-- What needs the approval of a second person.
SELECT p.action, p.environment, p.over_items
FROM whizbang_operator.policy AS p
ORDER BY p.action = 'any', p.action, p.environment
