//! Finds the service's tables that a session has locked, such as a migration that waits behind a
//! backup. Every later statement waits behind that migration, so the service is blocked.

use std::fmt;
use std::time::Duration;

use sqlx::FromRow;

use crate::base::duration::format_coarse;
use crate::error::Result;
use crate::store::postgres::session::Store;
use crate::store::postgres::statement::statement;

queries! {
    LOCKS = [include_str!("table_locks/locks.sql")];
}

/// How long a lock must last to be reported. Every deploy takes some briefly.
const MIN_HOLD_TIME: Duration = Duration::from_millis(500);

/// A lock that keeps the service from writing to a table.
#[derive(Clone, Debug, FromRow)]
pub struct TableLock {
    table_name: String,
    /// The session that has the lock, or is waiting for it.
    pub pid: i32,
    application: Option<String>,
    /// The age of its transaction, if this role may see it.
    open_millis: Option<i64>,
    /// The session for which that one is waiting.
    pub blocker_pid: Option<i32>,
    blocker_application: Option<String>,
}

impl TableLock {
    pub fn describe_effect(&self) -> String {
        let table = match self.table_name.as_str() {
            "wh_outbox" => "the outbox".to_owned(),
            "wh_inbox" => "the inbox".to_owned(),
            other => format!("the table {other}"),
        };
        format!("{table} is locked, so the service can't use it")
    }

    /// Names the sessions in a sentence.
    pub fn describe_cause(&self) -> String {
        let session = Session(self.pid, self.application.as_deref());
        let age = self.open_millis.map_or_else(String::new, |millis| {
            let age = Duration::from_millis(millis.unsigned_abs());
            format!(" Its transaction began {} ago.", format_coarse(age))
        });

        match self.blocker_pid {
            Some(pid) => {
                let blocker = Session(pid, self.blocker_application.as_deref());
                format!(
                    "Session {session} needs the whole table, and is waiting for session {blocker}.{age}"
                )
            }
            None => format!("Session {session} holds the lock.{age}"),
        }
    }
}

struct Session<'a>(i32, Option<&'a str>);

impl fmt::Display for Session<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self(pid, Some(application)) => write!(f, "{pid} ({application})"),
            Self(pid, None) => write!(f, "{pid}"),
        }
    }
}

impl Store {
    /// Lists the first lasting lock of each of a service's tables.
    pub async fn find_table_locks(&mut self, service: &str) -> Result<Vec<TableLock>> {
        let earlier = self.list_table_locks(service).await?;
        if earlier.is_empty() {
            return Ok(earlier);
        }

        tokio::time::sleep(MIN_HOLD_TIME).await;
        let mut locks = self.list_table_locks(service).await?;
        locks.retain(|lock| {
            let mut earlier = earlier.iter();
            earlier.any(|other| (other.pid, &other.table_name) == (lock.pid, &lock.table_name))
        });
        Ok(locks)
    }

    async fn list_table_locks(&mut self, service: &str) -> Result<Vec<TableLock>> {
        let locks = statement(LOCKS).param("service", service.to_owned());
        self.read_without_service(async |tx| tx.fetch_all("look for locked tables", locks).await)
            .await
    }
}
