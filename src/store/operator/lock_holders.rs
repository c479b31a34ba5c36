//! Finds the sessions that keep a lock in our schema, such as a forgotten transaction in psql.
//!
//! Even a read-only role can take these locks, and PostgreSQL's timeout error doesn't say who did.

use std::fmt;
use std::time::Duration;

use sqlx::FromRow;
use uuid::Uuid;

use crate::error::{Error, Result};
use crate::invocation::suggest::command;
use crate::store::postgres::failure::is_lock_timeout;
use crate::store::postgres::other_session::OtherSession;
use crate::store::postgres::session::Store;
use crate::store::postgres::statement::statement;

queries! {
    HOLDERS = [include_str!("lock_holders/holders.sql")];
}

/// How long a session must keep a lock to be reported. Every change holds some of them briefly.
const MIN_HOLD_TIME: Duration = Duration::from_millis(500);

/// How many sessions an error names.
const MAX_NAMED_HOLDERS: usize = 3;

pub const STANDBY_HINT: &str =
    "a commit is waiting for a synchronous standby; check the replication";

/// The work that needs the locks, which determines the ones that matter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LockWaiter {
    AnyChange,
    Operation(Uuid),
    /// A migration alters tables, so it waits for their readers too.
    Migration,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, sqlx::Type)]
#[sqlx(type_name = "text", rename_all = "lowercase")]
enum HeldLock {
    /// The head of the audit chain.
    Chain,
    Table,
    Operation,
    Findings,
    Migrations,
    Rows,
    Read,
}

/// A session that holds a lock in our schema.
#[derive(Clone, Debug, FromRow)]
pub struct LockHolder {
    #[sqlx(flatten)]
    pub session: OtherSession,
    kind: HeldLock,
    table_name: Option<String>,
    transaction_id: Option<String>,
    /// Whether its COMMIT waits for a synchronous standby. Ending it would commit without that.
    pub awaits_standby: bool,
}

impl LockHolder {
    pub fn blocks_every_change(&self) -> bool {
        self.kind == HeldLock::Chain
    }

    fn has_same_lock(&self, other: &Self) -> bool {
        self.session.pid == other.session.pid
            && self.kind == other.kind
            && self.transaction_id == other.transaction_id
    }
}

impl fmt::Display for LockHolder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.session.fmt(f)?;

        let table = self.table_name.as_deref().unwrap_or_default();
        match self.kind {
            HeldLock::Chain => write!(f, " has locked the audit log"),
            HeldLock::Table => write!(f, " has locked whizbang_operator.{table}"),
            HeldLock::Operation => write!(f, " has locked an operation"),
            HeldLock::Findings => write!(f, " has locked the findings of an invariant"),
            HeldLock::Migrations => write!(f, " has locked the migrations"),
            HeldLock::Rows => write!(f, " has locked rows of whizbang_operator.{table}"),
            HeldLock::Read => write!(f, " has a read lock on whizbang_operator.{table}"),
        }
    }
}

impl Store {
    /// Lists the sessions that keep a lock that `waiter` may need, those that block the most first.
    pub async fn find_lock_holders(&mut self, waiter: LockWaiter) -> Result<Vec<LockHolder>> {
        let earlier = self.list_lock_holders(waiter).await?;
        if earlier.is_empty() {
            return Ok(earlier);
        }

        // The server doesn't say how long a lock has been held, so look twice.
        tokio::time::sleep(MIN_HOLD_TIME).await;
        let mut holders = self.list_lock_holders(waiter).await?;
        holders.retain(|holder| earlier.iter().any(|other| holder.has_same_lock(other)));
        Ok(holders)
    }

    async fn list_lock_holders(&mut self, waiter: LockWaiter) -> Result<Vec<LockHolder>> {
        let operation_id = match waiter {
            LockWaiter::Operation(id) => Some(id),
            LockWaiter::AnyChange | LockWaiter::Migration => None,
        };
        let holders = statement(HOLDERS)
            .param("operation", operation_id)
            .param("include_readers", waiter == LockWaiter::Migration);

        self.read_without_service(async |tx| {
            tx.fetch_all("look for sessions that hold locks", holders)
                .await
        })
        .await
    }

    /// Adds hints to a lock timeout that name the sessions with locks in our schema. Call this
    /// after the failed transaction has ended.
    pub async fn with_lock_holders(&mut self, waiter: LockWaiter, mut error: Error) -> Error {
        if !is_lock_timeout(&error) {
            return error;
        }

        // The timeout is the error to report, even if the search fails too.
        let holders = self.find_lock_holders(waiter).await.unwrap_or_default();
        if holders.is_empty() {
            return error;
        }

        let mut calls = Vec::new();
        for holder in holders.iter().take(MAX_NAMED_HOLDERS) {
            error = error.hint(holder.to_string());
            calls.push(format!("pg_terminate_backend({})", holder.session.pid));
        }
        if holders.len() > MAX_NAMED_HOLDERS {
            error = error.hint(format!(
                "{} sessions hold locks; {} lists those that block changes",
                holders.len(),
                command!("doctor")
            ));
        }

        if holders.iter().any(|holder| holder.awaits_standby) {
            return error.hint(STANDBY_HINT);
        }
        error.hint(format!(
            "ask the user to end the transaction, or run `SELECT {}` as that role or a member of \
             pg_signal_backend",
            calls.join(", ")
        ))
    }
}
