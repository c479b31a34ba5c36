-- Lets the transaction last, whatever the server ends others after; which of these settings there are depends on its version.
SELECT set_config(s.name, CASE s.name WHEN 'application_name' THEN 'whizbang-cli lock' ELSE '0' END, true)
FROM pg_settings AS s
WHERE s.name IN ('idle_in_transaction_session_timeout', 'transaction_timeout', 'application_name')
