-- Disables the timeouts that would end this transaction. Which of them exist depends on the server version.
SELECT set_config(s.name, CASE s.name WHEN 'application_name' THEN 'whizbang-cli lock' ELSE '0' END, true)
FROM pg_settings AS s
WHERE s.name IN ('idle_in_transaction_session_timeout', 'transaction_timeout', 'application_name')
