//! Named locks that keep long-running or cron-started commands from running twice at once.
//!
//! Session locks do not work behind a pooler in transaction mode, which hands the session to other
//! clients. These are therefore transaction locks on a dedicated connection, which a pooler pins
//! until the transaction ends. The transaction touches no table and has no snapshot or transaction
//! id, so it blocks neither vacuum nor a deploy. It costs one connection, and is released however
//! the process exits.

use std::time::Duration;

use sqlx::Row;
use sqlx::postgres::PgConnection;

use super::connect;
use super::failure::convert_error;
use super::session::Store;
use super::statement::unrewritten_query;
use crate::error::{Error, ExitStatus, Result};

queries! {
    // Disables the timeouts that would end this transaction. Which of them exist depends on the
    // server version.
    DISABLE_TIMEOUTS = ["
        SELECT set_config(s.name,
                          CASE s.name WHEN 'application_name' THEN 'whizbang-cli lock' ELSE '0' END,
                          true)
        FROM pg_settings AS s
        WHERE s.name IN
              ('idle_in_transaction_session_timeout', 'transaction_timeout', 'application_name')"];

    // Tries to take a named lock for the transaction. The two-key form cannot collide with the
    // service's one-key locks.
    TRY_LOCK = ["SELECT pg_try_advisory_xact_lock(hashtext('whizbang-cli'), hashtext($1)) AS held"];

    PING = ["SELECT 1 AS here"];
}

/// How long a live server may take to answer a ping.
const PING_TIMEOUT: Duration = Duration::from_secs(10);

/// A set of acquired locks, which are released when it is dropped.
#[must_use = "the locks end with it"]
pub struct NamedLock {
    connection: PgConnection,
}

/// The result of [`Store::try_lock`].
pub enum LockAttempt {
    Held(NamedLock),
    /// Another process holds the lock with this name, so no lock was acquired.
    Taken(String),
}

impl Store {
    /// Takes all of the named locks or none, without waiting. This needs a second connection.
    ///
    /// Names are per database and shared by all of our processes. If the target has several
    /// servers, the store sticks to the one that holds the locks.
    pub async fn try_lock(&mut self, names: &[String]) -> Result<LockAttempt> {
        let lock_error = |error| convert_error("acquire the named lock", error);
        let connect::OpenConnection {
            mut connection,
            target,
        } = connect::open(self.target(), self.timeouts().connect).await?;
        self.pin_to_server(target);

        // The isolation level is explicit because a default of repeatable read would hold a
        // snapshot.
        let begin = "BEGIN ISOLATION LEVEL READ COMMITTED READ ONLY";
        sqlx::raw_sql(begin)
            .execute(&mut connection)
            .await
            .map_err(lock_error)?;
        unrewritten_query(DISABLE_TIMEOUTS)
            .execute(&mut connection)
            .await
            .map_err(lock_error)?;

        let mut names = names.to_vec();
        names.sort();
        names.dedup();

        for name in names {
            let row = unrewritten_query(TRY_LOCK)
                .bind(name.clone())
                .fetch_one(&mut connection)
                .await
                .map_err(lock_error)?;
            let is_acquired: bool = row.try_get("held").map_err(lock_error)?;
            if !is_acquired {
                return Ok(LockAttempt::Taken(name));
            }
        }

        Ok(LockAttempt::Held(NamedLock { connection }))
    }
}

impl NamedLock {
    /// Checks that the locks are still held. Fails with unavailable (exit code 8) if their
    /// connection was lost.
    pub async fn ensure_held(&mut self) -> Result<()> {
        let ping = unrewritten_query(PING).execute(&mut self.connection);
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
