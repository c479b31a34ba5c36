//! Named locks that keep long-running or cron-started commands from running twice at once.
//!
//! Session locks do not work behind a pooler in transaction mode, which hands the session to other
//! clients. These are therefore transaction locks on a dedicated connection, which a pooler pins
//! until the transaction ends. The transaction touches no table and has no snapshot or transaction
//! id, so it blocks neither vacuum nor a deploy. It costs one connection, and is released however
//! the process exits. If its host vanishes instead, the server's keepalives notice that.

use std::time::Duration;

use sqlx::{AssertSqlSafe, FromRow, Row};

use super::connect;
use super::failure::convert_error;
use super::other_session::OtherSession;
use super::session::Store;
use super::silence::WatchedConnection;
use super::statement::unrewritten_query;
use crate::error::{Error, ExitStatus, Result};

queries! {
    // Begins the transaction of the locks. The isolation level is explicit because a default of
    // repeatable read would hold a snapshot. Which settings exist depends on the server's version.
    //
    // A live holder sends nothing for hours, so no idle timeout may end it. Instead, the server
    // probes the connection, and gives up after two minutes without an answer. That also keeps
    // gateways from forgetting it. The settings end with the transaction, as a pooler requires.
    BEGIN = ["
        BEGIN ISOLATION LEVEL READ COMMITTED READ ONLY;
        SELECT set_config(s.name, wanted.value, true)
        FROM pg_settings AS s
        JOIN (VALUES ('application_name', 'whizbang-cli lock'),
                     ('idle_in_transaction_session_timeout', '0'), ('transaction_timeout', '0'),
                     ('tcp_keepalives_idle', '60'), ('tcp_keepalives_interval', '10'),
                     ('tcp_keepalives_count', '6'), ('tcp_user_timeout', '120000')
             ) AS wanted (name, value) USING (name)"];

    // Tries to take a named lock for the transaction. The two-key form cannot collide with the
    // service's one-key locks.
    TRY_LOCK = ["SELECT pg_try_advisory_xact_lock(hashtext('whizbang-cli'), hashtext($1)) AS held"];

    // The session that holds a named lock. Only its own role and pg_read_all_stats see its age.
    HOLDER = ["
        SELECT a.pid, a.usename::text AS role, NULL::text AS application,
               (extract(epoch FROM clock_timestamp() - a.xact_start) * 1000)::bigint AS open_millis
        FROM pg_locks AS l
        JOIN pg_stat_activity AS a ON a.pid = l.pid
        WHERE l.locktype = 'advisory' AND l.granted AND l.objsubid = 2
          AND l.classid = hashtext('whizbang-cli')::oid AND l.objid = hashtext($1)::oid
          AND a.datname = current_database()"];

    PING = ["SELECT 1 AS here"];
}

/// How long a live server may take to answer a ping.
const PING_TIMEOUT: Duration = Duration::from_secs(10);

/// A set of acquired locks, which are released when it is dropped.
#[must_use = "the locks end with it"]
pub struct NamedLock {
    connection: WatchedConnection,
}

/// The result of [`Store::try_lock`].
pub enum LockAttempt {
    Held(NamedLock),
    /// Another process holds one of the locks, so none was acquired.
    Taken {
        name: String,
        /// `None` if it has let go since.
        holder: Option<OtherSession>,
    },
}

impl Store {
    /// Takes all of the named locks or none, without waiting. This needs a second connection.
    ///
    /// Names are per database and shared by all of our processes. If the target has several
    /// servers, the store sticks to the one that holds the locks.
    pub async fn try_lock(&mut self, names: &[String]) -> Result<LockAttempt> {
        let sticks_to_server = true;
        self.try_lock_with(names, sticks_to_server).await
    }

    /// Like [`try_lock`](Self::try_lock), but the store may go on to follow a failover.
    pub(in crate::store) async fn try_lock_with(
        &mut self,
        names: &[String],
        sticks_to_server: bool,
    ) -> Result<LockAttempt> {
        let lock_error = |error| convert_error("acquire the named lock", error);
        let connect::OpenConnection { connection, target } =
            connect::open(self.target(), self.timeouts().connect).await?;
        if sticks_to_server {
            self.pin_to_server(target);
        }

        let mut connection = WatchedConnection::new(connection, self.timeouts());
        let mut channel = connection.channel();
        let begin = sqlx::raw_sql(AssertSqlSafe(BEGIN.text()));
        channel.fetch_all(begin).await.map_err(lock_error)?;

        let mut names = names.to_vec();
        names.sort();
        names.dedup();

        for name in names {
            let try_lock = unrewritten_query(TRY_LOCK).bind(name.clone());
            let row = channel.fetch_one(try_lock).await.map_err(lock_error)?;
            let is_acquired: bool = row.try_get("held").map_err(lock_error)?;
            if !is_acquired {
                let row = channel
                    .fetch_one(unrewritten_query(HOLDER).bind(name.clone()))
                    .await;
                let holder = row.and_then(|row| OtherSession::from_row(&row)).ok();
                return Ok(LockAttempt::Taken { name, holder });
            }
        }

        Ok(LockAttempt::Held(NamedLock { connection }))
    }
}

impl NamedLock {
    /// Checks that the locks are still held. Fails with unavailable (exit code 8) if their
    /// connection was lost.
    pub async fn ensure_held(&mut self) -> Result<()> {
        let mut channel = self.connection.channel();
        let ping = channel.fetch_all(unrewritten_query(PING));
        match tokio::time::timeout(PING_TIMEOUT, ping).await {
            Ok(Ok(_)) => Ok(()),
            _ => Err(Error::new(
                ExitStatus::Unavailable,
                "the connection that held the lock was lost, so another run may have started",
            )
            .hint("run it again")),
        }
    }
}
