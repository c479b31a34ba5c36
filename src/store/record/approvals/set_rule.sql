-- needs: whizbang_operator
-- Adds or replaces an approval rule.
-- $1 action  $2 environment  $3 how many items one person may do alone
INSERT INTO whizbang_operator.policy AS p (action, environment, over_items) VALUES ($1, $2, $3)
ON CONFLICT (action, environment) DO UPDATE SET over_items = excluded.over_items
