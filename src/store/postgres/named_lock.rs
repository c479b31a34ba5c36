//! Locks by name, for what must not run twice at once: a command that goes on for long, or one that cron starts.
//!
//! A lock of a session does not hold behind a pooler in transaction mode, which hands the session to others. So this one is a
//! lock of a transaction, on a connection of its own that does nothing else: a pooler keeps the server's session for it as long
//! as the transaction lasts. It names no table, has no snapshot and no transaction id, so that it holds up neither vacuum nor a
//! deploy; what it costs is one connection. It ends with the process, however that ends.

use std::time::Duration;

use sqlx::Row;
use sqlx::postgres::PgConnection;

use super::connect;
use super::failure::failure;
use super::read::statement;
use super::session::Store;
use crate::error::{Error, ExitStatus, Result};

/// How long a server that is there takes at the most to say so.
const ANSWER: Duration = Duration::from_secs(10);

/// Locks that are held as long as this is there.
#[must_use = "the locks end with it"]
pub struct NamedLock {
    connection: PgConnection,
}

/// Whether all of some locks could be had.
pub enum Attempt {
    /// They are held.
    Held(NamedLock),
    /// Another process holds the one of this name, and none was taken.
    Taken(String),
}

impl Store {
    /// Takes the locks of these names, or none of them, without waiting. The names are of this database, and of all programs
    /// of ours that use it. Of several servers the store keeps to the one that has the locks.
    ///
    /// # Errors
    /// Unavailable (8) when there is no second connection to be had; what the server runs into.
    pub async fn try_lock(&mut self, names: &[String]) -> Result<Attempt> {
        let doing = "take the lock of its name";
        let connect::Opened { mut connection, target } =
            connect::open(self.target(), self.limits().connect).await?;
        self.stay_on(target);
        // Read committed is said, for a default of repeatable read would keep a snapshot.
        let begin = "BEGIN ISOLATION LEVEL READ COMMITTED READ ONLY";
        sqlx::raw_sql(begin).execute(&mut connection).await.map_err(|error| failure(doing, error))?;
        let lasting = statement(sql!("postgres/named_lock/last.sql"));
        lasting.execute(&mut connection).await.map_err(|error| failure(doing, error))?;
        let mut names = names.to_vec();
        names.sort();
        names.dedup();
        for name in names {
            let row = statement(sql!("postgres/named_lock/try.sql"))
                .bind(name.clone())
                .fetch_one(&mut connection)
                .await
                .map_err(|error| failure(doing, error))?;
            if !row.try_get::<bool, _>("held").map_err(|error| failure(doing, error))? {
                return Ok(Attempt::Taken(name));
            }
        }
        Ok(Attempt::Held(NamedLock { connection }))
    }
}

impl NamedLock {
    /// Fails unless the locks are still held: they are lost with their connection.
    ///
    /// # Errors
    /// Unavailable (8).
    pub async fn still_held(&mut self) -> Result<()> {
        let ask = statement(sql!("postgres/named_lock/ping.sql")).execute(&mut self.connection);
        match tokio::time::timeout(ANSWER, ask).await {
            Ok(Ok(_)) => Ok(()),
            _ => Err(Error::new(
                ExitStatus::Unavailable,
                "the connection that held the lock is gone, and another run may have begun",
            )
            .hint("run it again")),
        }
    }
}
