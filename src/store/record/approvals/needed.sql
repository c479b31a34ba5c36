-- needs: whizbang_operator
-- Whether the policy wants a second person for one item.
-- $1 action  $2 what the profile calls the environment
SELECT whizbang_operator.needs_approval($1, $2, 1) AS needed
