-- Measures a standby's lag. It needs no privileges. A standby that is connected and has replayed all that it received
-- has no lag, however long the primary has been idle.
SELECT CASE WHEN (pg_stat_get_wal_receiver()).pid IS NOT NULL AND pg_last_wal_receive_lsn() <= pg_last_wal_replay_lsn() THEN 0
            ELSE ceil(abs(extract(epoch FROM clock_timestamp() - pg_last_xact_replay_timestamp())))::bigint
       END AS lag_seconds,
       pg_is_wal_replay_paused() AS paused
