//! The store: one connection, its limits, and the two doors to it.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::FutureExt;
use sqlx::postgres::{PgConnection, PgRow};
use sqlx::{AssertSqlSafe, Connection, FromRow};

use super::ahead::Answers;
use super::batch::Inline;
use super::failure::failure;
use super::found::Capabilities;
use super::names::quoted;
use super::progress::{Backend, Progress};
use super::read::ReadTx;
use crate::domain::tools::instant::Instant;
use crate::error::{Error, Result};
use crate::settings::ConnectTarget;

/// Time limits of the connection and of each statement.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// How long to wait for the connection.
    pub connect: Duration,
    /// `statement_timeout` of every transaction.
    pub statement: Duration,
    /// `lock_timeout` of every transaction.
    pub lock: Duration,
}

/// Which services a read covers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Scope {
    /// The only schema that has wh_outbox; an error when there are several.
    Only,
    /// These schemas.
    Named(Vec<String>),
    /// Every schema that has wh_outbox.
    All,
}

impl Scope {
    /// Whether rows need a column that says which service they belong to.
    pub fn several(&self) -> bool {
        match self {
            Self::Only => false,
            Self::Named(schemas) => schemas.len() > 1,
            Self::All => true,
        }
    }

    /// The one schema that a change is about; `None` for the only one.
    ///
    /// # Errors
    /// Usage when more than one is named.
    pub fn single(&self) -> Result<Option<&str>> {
        match self {
            Self::Only => Ok(None),
            Self::Named(schemas) if schemas.len() == 1 => Ok(Some(&schemas[0])),
            Self::Named(_) | Self::All => {
                Err(Error::usage("this command works on one service at a time")
                    .hint("name one with `--schema`"))
            }
        }
    }
}

/// Whether changes may go on in a schema that has what this program does not know; one for all connections of a command.
#[derive(Clone, Debug, Default)]
pub(in crate::store) struct Trust(Arc<AtomicBool>);

impl Trust {
    /// It may be trusted from here on.
    pub fn give(&self) {
        self.0.store(true, Ordering::Relaxed);
    }

    /// Whether it may be.
    pub fn is_given(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}

/// How a transaction learns what the schemas have, as it begins.
#[derive(Clone, Copy)]
pub(in crate::store) struct Probe {
    /// Gives [`Begun`], and then a row for everything that `choose` goes by.
    pub question: &'static str,
    /// What the service that is named has, or else the only one.
    pub choose: fn(&[PgRow], Option<&str>) -> Result<Capabilities, sqlx::Error>,
}

/// The connection to one database, opened at the first use.
pub struct Store {
    target: ConnectTarget,
    /// The one server of the target that the connection leads to.
    server: Option<ConnectTarget>,
    limits: Limits,
    scope: Scope,
    probe: Probe,
    progress: Progress,
    connection: Option<PgConnection>,
    server_now: Option<Instant>,
    trust: Trust,
    /// What the schemas have that this program does not know, as the transactions found it.
    unknown: BTreeSet<String>,
}

/// What a transaction may do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::store) enum Access {
    /// One snapshot, and the server refuses changes.
    Read,
    /// Read committed, so that what is read after a lock is what the lock protects.
    Write,
    /// One snapshot, and what another session changed since cannot be changed.
    Fenced,
}

impl Store {
    /// A store that connects when it is first used, and learns by `probe` what is there.
    pub(in crate::store) fn asking(
        target: ConnectTarget,
        limits: Limits,
        scope: Scope,
        probe: Probe,
    ) -> Self {
        Self {
            target,
            server: None,
            limits,
            scope,
            probe,
            progress: Progress::default(),
            connection: None,
            server_now: None,
            trust: Trust::default(),
            unknown: BTreeSet::new(),
        }
    }

    /// Another connection to the same server.
    pub fn another(&self) -> Self {
        let scope = self.scope.clone();
        Self {
            trust: self.trust.clone(),
            progress: self.progress.another(),
            ..Self::asking(self.target().clone(), self.limits, scope, self.probe)
        }
    }

    /// Lets changes go on where the schema has what this program does not know, and the trial of it fails.
    pub fn allow_unknown_schema(&self) {
        self.trust.give();
    }

    pub(in crate::store) fn trust(&self) -> Trust {
        self.trust.clone()
    }

    /// What the schemas that were used have that this program does not know.
    pub fn unknown(&self) -> &BTreeSet<String> {
        &self.unknown
    }

    /// What the connection is doing, for whoever has to interrupt it.
    pub fn progress(&self) -> Progress {
        self.progress.clone()
    }

    /// Which services a read covers.
    pub fn scope(&self) -> &Scope {
        &self.scope
    }

    /// From here on about this service alone.
    ///
    /// # Errors
    /// Usage when another one was named.
    pub fn aim_at(&mut self, service: &str) -> Result<()> {
        if let Scope::Named(schemas) = &self.scope
            && !schemas.iter().all(|schema| schema == service)
        {
            return Err(Error::usage(format!(
                "the operation is about service '{service}', not the one of --schema"
            )));
        }
        self.scope = Scope::Named(vec![service.to_owned()]);
        Ok(())
    }

    /// Where it is connected to, or else where it will connect to.
    pub fn target(&self) -> &ConnectTarget {
        self.server.as_ref().unwrap_or(&self.target)
    }

    /// From here on connects to this server alone, also after its connection was lost: what holds there holds on no other.
    pub(in crate::store) fn stay_on(&mut self, server: ConnectTarget) {
        self.target = server;
    }

    /// The server's clock at the start of the last transaction.
    pub fn server_now(&self) -> Option<Instant> {
        self.server_now
    }

    /// Its time limits.
    pub fn limits(&self) -> Limits {
        self.limits
    }

    pub(in crate::store) async fn end_read<T>(&mut self, result: Result<T>) -> Result<T> {
        if result.is_err() {
            let _ = self.rollback().await;
        } else if let Some(connection) = &mut self.connection {
            self.progress.closed();
            // A statement whose failure was taken for an answer may not have ended yet, and nothing is sent before.
            let _ = connection.flush().await;
            // Polled once, it is sent, if the runtime does not hold it back for having done much. The answer would say nothing
            // more of what was read; what uses the connection next waits for it.
            let rollback = sqlx::raw_sql("ROLLBACK").execute(connection);
            let _ = tokio::task::unconstrained(rollback).now_or_never();
        }
        result
    }

    /// The connection, opened now if it was not.
    pub(in crate::store) async fn connection(&mut self) -> Result<&mut PgConnection> {
        let connection = match self.connection.take() {
            Some(connection) => connection,
            None => {
                let opened = super::connect::open(&self.target, self.limits.connect).await?;
                self.progress.connected(opened.target.clone());
                self.server = Some(opened.target);
                opened.connection
            }
        };
        Ok(self.connection.insert(connection))
    }

    /// Begins a transaction and learns what the schema has.
    pub(in crate::store) async fn begin(
        &mut self,
        schema: Option<&str>,
        access: Access,
    ) -> Result<ReadTx<'_>> {
        let limits = self.limits;
        let progress = self.progress.clone();
        self.connection().await?;
        let Self { connection: Some(connection), server_now, unknown, probe, .. } = self else {
            return Err(Error::bug("the connection is gone"));
        };
        let begin = match access {
            Access::Read => "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY;",
            Access::Write => "BEGIN ISOLATION LEVEL READ COMMITTED;",
            Access::Fenced => "BEGIN ISOLATION LEVEL REPEATABLE READ;",
        };
        let (now, backend, capabilities) = learn(connection, begin, *probe, schema).await?;
        unknown.extend(capabilities.unknown.iter().cloned());
        let settings = settings(&capabilities, limits);
        let mut tx =
            ReadTx { settings, connection, capabilities, now, answers: Answers::default(), broken: false };
        if access == Access::Write {
            tx.settle().await?;
        }
        progress.opened(backend);
        *server_now = Some(now);
        Ok(tx)
    }

    /// Ends the transaction without a trace. A connection that fails here is given up.
    pub(in crate::store) async fn rollback(&mut self) -> Result<()> {
        self.progress.closed();
        let Some(connection) = &mut self.connection else { return Ok(()) };
        let ended = sqlx::raw_sql("ROLLBACK").execute(connection).await;
        ended.map(drop).map_err(|error| {
            self.connection = None;
            failure("end the transaction", error)
        })
    }

    /// Gives up the connection, for example after it was lost.
    pub(in crate::store) fn forget_connection(&mut self) {
        self.progress.closed();
        (self.connection, self.server) = (None, None);
    }

    /// Says goodbye to the server.
    pub async fn close(mut self) {
        if let Some(mut connection) = self.connection.take() {
            // The session holds nothing any more; a goodbye that fails changes nothing. A pooler would give up its own session
            // if this one left before the last answer.
            let _ = connection.flush().await;
            let _ = connection.close().await;
        }
    }
}

/// Learns what the schemas have, in a transaction that `begin` may begin: gives its time, its backend and what the chosen
/// service has.
pub(in crate::store) async fn learn(
    connection: &mut PgConnection,
    begin: &str,
    probe: Probe,
    schema: Option<&str>,
) -> Result<(Instant, Backend, Capabilities)> {
    let doing = "begin a transaction";
    let ask = format!("{begin}{}", probe.question);
    let rows = sqlx::raw_sql(AssertSqlSafe(ask)).fetch_all(connection).await;
    let rows = rows.map_err(|error| failure(doing, error))?;
    let Some((begun, relations)) = rows.split_first() else {
        return Err(Error::bug("a transaction began at no time"));
    };
    let begun = Begun::from_row(begun).map_err(|error| failure(doing, error))?;
    let capabilities = (probe.choose)(relations, schema).map_err(|error| failure(doing, error))?;
    let now = Instant::from_unix_micros(begun.now);
    Ok((now, Backend { pid: begun.pid, started: now.to_pg_micros() }, capabilities))
}

/// Where unqualified names are found: the service's schema, then public for what era B left there.
pub(in crate::store) fn search_path(capabilities: &Capabilities) -> String {
    let mut path = "pg_catalog".to_owned();
    if !capabilities.service.is_empty() {
        path.push_str(", ");
        path.push_str(&quoted(&capabilities.service));
    }
    if capabilities.dead_letters_in_public {
        path.push_str(", public");
    }
    path
}

/// What holds for the transaction alone, as text: it goes along with the first statement.
pub(in crate::store) fn settings(capabilities: &Capabilities, limits: Limits) -> String {
    Inline::new(sql!("postgres/session/settings.sql"))
        .name(&search_path(capabilities))
        .name(&setting(limits.statement))
        .name(&setting(limits.lock))
        .text()
}

fn setting(limit: Duration) -> String {
    // 0 would mean "no limit"; a limit below a millisecond is one millisecond.
    limit.as_millis().max(1).to_string()
}

#[derive(FromRow)]
struct Begun {
    now: i64,
    pid: i32,
}
