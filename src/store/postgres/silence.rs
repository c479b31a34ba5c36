//! Treats a server that has gone silent as a lost connection.
//!
//! A connection can stop delivering without being closed: after a failover, through a stalled
//! tunnel, or when a gateway forgets it. The server's timeouts don't help, because their errors
//! never arrive. So each wait for a reply has a limit here. The duration of a statement has none,
//! and neither has the time between two statements.

use std::io;
use std::time::{Duration, Instant};

use futures_util::{FutureExt, TryStreamExt};
use sqlx::postgres::{PgConnection, PgQueryResult, PgRow};
use sqlx::{Connection, Either, Execute, Executor, Postgres};

use super::session::StoreTimeouts;
use crate::base::duration::format_exact;

/// How long to wait for a polite close. The outcome is known by then, and the server notices a
/// dropped connection too.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

/// How many statements of one message the server may run before it has to answer.
pub(super) const MAX_SILENT_STATEMENTS: usize = 2;

/// The cause of the I/O error with which a silent connection fails.
#[derive(Debug, thiserror::Error)]
#[error("the server did not answer for {}", format_exact(*.0))]
pub(super) struct ServerSilent(Duration);

impl ServerSilent {
    pub fn is_cause_of(error: &io::Error) -> bool {
        error.get_ref().is_some_and(|cause| cause.is::<Self>())
    }
}

struct SilenceTimer {
    connect_timeout: Duration,
    /// The largest of the current transaction.
    statement_timeout: Duration,
    /// Once set, every wait fails at once. A rollback would otherwise wait all over again.
    expired_at: Option<Instant>,
}

impl SilenceTimer {
    fn limit(&self) -> Duration {
        let statements = self
            .statement_timeout
            .saturating_mul(MAX_SILENT_STATEMENTS as u32);
        statements.saturating_add(self.connect_timeout)
    }

    async fn wait<T>(&mut self, reply: impl Future<Output = sqlx::Result<T>>) -> sqlx::Result<T> {
        if self.expired_at.is_none()
            && let Ok(result) = tokio::time::timeout(self.limit(), reply).await
        {
            return result;
        }

        self.expired_at.get_or_insert_with(Instant::now);
        let cause = ServerSilent(self.limit());
        Err(io::Error::new(io::ErrorKind::TimedOut, cause).into())
    }
}

/// A connection on which no wait for the server is endless.
pub(in crate::store) struct WatchedConnection {
    connection: PgConnection,
    timer: SilenceTimer,
}

impl WatchedConnection {
    pub fn new(connection: PgConnection, timeouts: StoreTimeouts) -> Self {
        let timer = SilenceTimer {
            connect_timeout: timeouts.connect,
            statement_timeout: timeouts.statement,
            expired_at: None,
        };
        Self { connection, timer }
    }

    /// Forgets the statement timeouts of earlier transactions.
    pub fn set_statement_timeout(&mut self, timeout: Duration) {
        self.timer.statement_timeout = timeout;
    }

    /// When the connection was given up as silent, if it was.
    pub fn given_up_at(&self) -> Option<Instant> {
        self.timer.expired_at
    }

    pub fn channel(&mut self) -> Channel<'_> {
        Channel {
            connection: &mut self.connection,
            timer: Some(&mut self.timer),
        }
    }

    /// The connection for a migration, whose statements may take any time.
    pub fn unwatched(&mut self) -> &mut PgConnection {
        &mut self.connection
    }

    /// Sends a rollback, and leaves its response to the next user of the connection.
    pub async fn start_rollback(&mut self) {
        // A statement whose error was handled may still have responses pending, which would hold
        // back the rollback.
        let _ = self.timer.wait(self.connection.flush()).await;

        // One poll sends it, and `unconstrained` keeps tokio from deferring that.
        let rollback = sqlx::raw_sql("ROLLBACK").execute(&mut self.connection);
        let _ = tokio::task::unconstrained(rollback).now_or_never();
    }

    pub async fn close(self) {
        if self.given_up_at().is_none() {
            close(self.connection).await;
        }
    }
}

/// Closes a connection whose session holds nothing, so that errors are harmless.
pub(super) async fn close(mut connection: PgConnection) {
    let politely = async {
        // A pooler discards its server session if we leave before the last response.
        connection.flush().await?;
        connection.close().await
    };
    let _ = tokio::time::timeout(CLOSE_TIMEOUT, politely).await;
}

/// A borrowed connection, through which statements are sent.
pub(in crate::store) struct Channel<'c> {
    connection: &'c mut PgConnection,
    timer: Option<&'c mut SilenceTimer>,
}

impl<'c> Channel<'c> {
    /// See [`WatchedConnection::unwatched`].
    pub fn unwatched(connection: &'c mut PgConnection) -> Self {
        Self {
            connection,
            timer: None,
        }
    }

    /// Lets the rest of the transaction wait for statements with this timeout.
    pub fn allow_statement_timeout(&mut self, timeout: Duration) {
        if let Some(timer) = &mut self.timer {
            timer.statement_timeout = timer.statement_timeout.max(timeout);
        }
    }

    /// How long it waits for a reply, unless it is unwatched.
    pub fn silence_limit(&self) -> Option<Duration> {
        self.timer.as_deref().map(SilenceTimer::limit)
    }

    /// Sends a query, and passes on each row and the completion of each statement.
    pub async fn for_each_reply<'q>(
        &mut self,
        query: impl Execute<'q, Postgres> + 'q,
        mut on_reply: impl FnMut(Either<PgQueryResult, PgRow>) -> sqlx::Result<()>,
    ) -> sqlx::Result<()> {
        let mut replies = self.connection.fetch_many(query);
        loop {
            let reply = match &mut self.timer {
                Some(timer) => timer.wait(replies.try_next()).await?,
                None => replies.try_next().await?,
            };
            match reply {
                Some(reply) => on_reply(reply)?,
                None => return Ok(()),
            }
        }
    }

    pub async fn fetch_all<'q>(
        &mut self,
        query: impl Execute<'q, Postgres> + 'q,
    ) -> sqlx::Result<Vec<PgRow>> {
        let mut rows = Vec::new();
        let collect = |reply: Either<PgQueryResult, PgRow>| {
            rows.extend(reply.right());
            Ok(())
        };
        self.for_each_reply(query, collect).await?;
        Ok(rows)
    }

    pub async fn fetch_one<'q>(
        &mut self,
        query: impl Execute<'q, Postgres> + 'q,
    ) -> sqlx::Result<PgRow> {
        let row = self.fetch_all(query).await?.into_iter().next();
        row.ok_or(sqlx::Error::RowNotFound)
    }

    /// Runs a command without parameters or results, such as `COMMIT`.
    pub async fn execute(&mut self, command: &'static str) -> sqlx::Result<()> {
        self.fetch_all(sqlx::raw_sql(command)).await.map(drop)
    }
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use super::*;

    fn timer(statement_timeout: Duration) -> SilenceTimer {
        SilenceTimer {
            connect_timeout: Duration::from_millis(10),
            statement_timeout,
            expired_at: None,
        }
    }

    #[tokio::test]
    async fn a_connection_that_was_silent_is_never_used_again() {
        let mut timer = timer(Duration::from_millis(5));
        assert!(timer.wait(ready(Ok(()))).await.is_ok());

        let silence = timer.wait(pending::<sqlx::Result<()>>()).await.unwrap_err();
        assert!(matches!(&silence, sqlx::Error::Io(error) if ServerSilent::is_cause_of(error)));
        assert!(silence.to_string().ends_with("20ms"), "{silence}");

        assert!(timer.wait(ready(Ok(()))).await.is_err());
    }

    #[tokio::test]
    async fn the_time_between_two_waits_does_not_count() {
        let mut timer = timer(Duration::from_millis(5));
        tokio::time::sleep(Duration::from_millis(40)).await;

        assert!(timer.wait(ready(Ok(()))).await.is_ok());
    }

    #[tokio::test]
    async fn the_longest_timeout_does_not_overflow() {
        assert!(timer(Duration::MAX).wait(ready(Ok(()))).await.is_ok());
    }
}
