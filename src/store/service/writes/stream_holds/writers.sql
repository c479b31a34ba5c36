-- The transactions of other programs that are locking or changing work rows.
SELECT DISTINCT l.virtualtransaction
FROM pg_locks AS l
WHERE l.locktype = 'relation'
  AND l.relation IN ('wh_outbox'::regclass, to_regclass('wh_inbox_state'), 'wh_perspective_events'::regclass)
  AND l.database = (SELECT d.oid FROM pg_database AS d WHERE d.datname = current_database())
  AND l.mode IN ('RowShareLock', 'RowExclusiveLock')
  AND l.pid NOT IN (SELECT a.pid FROM pg_stat_activity AS a WHERE a.application_name = current_setting('application_name'))
