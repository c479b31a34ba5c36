//! The store: one connection, its timeouts, and the start and end of its transactions.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use sqlx::postgres::PgRow;
use sqlx::{AssertSqlSafe, FromRow};

use super::argument::quote_string;
use super::batch::CommandQueue;
use super::catalog::Capabilities;
use super::connect::{self, OpenConnection};
use super::depth::{ReadDepth, ScanBounds, ScanCutoff};
use super::failure::convert_error;
use super::notes::SharedNotes;
use super::prefetch::PrefetchedResults;
use super::progress::{Backend, ConnectionProgress};
use super::query::Query;
use super::quoting::quote_identifier;
use super::read::ReadTx;
use super::remembered::RememberedReads;
use super::silence::{Channel, WatchedConnection};
use super::sql_text::{replace_parameters, strip_comments};
use super::trial_memory::TrialMemory;
use super::waits::{ServerWait, WaitEvent, WaitListener};
use crate::base::instant::Instant;
use crate::domain::attempt_limit::AttemptLimits;
use crate::domain::release::version::ServiceVersion;
use crate::domain::scope::ServiceScope;
use crate::error::{Error, ExitStatus, Result};
use crate::settings::ConnectTarget;

queries! {
    SETTINGS = [include_str!("session/settings.sql")];
}

const BEGIN_TRANSACTION: &str = "begin a transaction";

/// Timeouts of the connection and of each statement.
#[derive(Clone, Copy, Debug)]
pub struct StoreTimeouts {
    /// How long to wait for the connection.
    pub connect: Duration,
    /// `statement_timeout` of every transaction.
    pub statement: Duration,
    /// `lock_timeout` of every transaction.
    pub lock: Duration,
}

/// Rewrites our SQL for a schema with these capabilities.
pub(in crate::store) type SqlRewriter = fn(&str, &Capabilities, Option<ScanCutoff>) -> String;

/// Detects the schema's capabilities at the start of a transaction, and adapts statements to them.
#[derive(Clone, Copy)]
pub(in crate::store) struct SchemaProbe {
    /// Returns [`TransactionStart`], followed by the rows that `choose` reads.
    pub query: Query,
    /// Chooses the service from the catalog rows and returns its capabilities.
    pub choose_service: fn(&[PgRow], WantedService<'_>) -> Result<Capabilities, sqlx::Error>,
    pub rewrite: SqlRewriter,
}

/// Which service to use: the named one, or else the first in the search path, or else the only one.
#[derive(Clone, Copy, Default)]
pub(in crate::store) struct WantedService<'w> {
    pub schema: Option<&'w str>,
    pub search_path: &'w [String],
}

/// The connection to one database, which is opened on first use.
pub struct Store {
    target: ConnectTarget,
    /// The target narrowed to the connected server.
    server: Option<ConnectTarget>,
    timeouts: StoreTimeouts,
    scope: ServiceScope,
    probe: SchemaProbe,
    progress: ConnectionProgress,
    wait_listener: Option<WaitListener>,
    connection: Option<WatchedConnection>,
    /// When a connection was last given up as silent.
    silence_ended_at: Option<std::time::Instant>,
    server_now: Option<Instant>,
    trial_memory: TrialMemory,
    bounds: ScanBounds,
    /// The estimated row count of each table, for each service that has been read so far.
    estimated_rows: BTreeMap<String, BTreeMap<String, i64>>,
    /// The services read so far whose dead letters are in `public`.
    services_using_public: BTreeSet<String>,
    /// The tables and functions that optional checks were not allowed to use.
    denied_objects: SharedNotes,
    /// What the transactions of a dry run share.
    dry_run_reads: Option<RememberedReads>,
    partial_view: bool,
    attempt_limits: AttemptLimits,
    on_standby: bool,
}

/// The access mode and isolation level of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::store) enum TxAccess {
    /// Read-only, with one snapshot.
    Read,
    /// Read committed, so that rows read after locking them are current.
    Write,
    /// Writable, with one snapshot. Changing a row that another session has changed since the
    /// snapshot fails.
    Fenced,
}

impl Store {
    /// Creates a store that connects on first use and detects capabilities with `probe`.
    pub(in crate::store) fn with_probe(
        target: ConnectTarget,
        timeouts: StoreTimeouts,
        scope: ServiceScope,
        probe: SchemaProbe,
    ) -> Self {
        Self {
            target,
            server: None,
            timeouts,
            scope,
            probe,
            progress: ConnectionProgress::default(),
            wait_listener: None,
            connection: None,
            silence_ended_at: None,
            server_now: None,
            trial_memory: TrialMemory::default(),
            bounds: ScanBounds::default(),
            estimated_rows: BTreeMap::new(),
            services_using_public: BTreeSet::new(),
            denied_objects: SharedNotes::default(),
            dry_run_reads: None,
            partial_view: false,
            attempt_limits: AttemptLimits::default(),
            on_standby: false,
        }
    }

    /// Lets the following transactions share costly reads, until [`Self::forget_reads`].
    pub fn remember_reads(&mut self) {
        self.dry_run_reads = Some(RememberedReads::default());
    }

    pub fn forget_reads(&mut self) {
        self.dry_run_reads = None;
    }

    /// Creates a store with its own connection to the same server.
    pub fn new_connection(&self) -> Self {
        Self {
            trial_memory: self.trial_memory.clone(),
            denied_objects: self.denied_objects.clone(),
            partial_view: self.partial_view,
            attempt_limits: self.attempt_limits,
            progress: self.progress.register_another(),
            ..Self::with_probe(
                self.target().clone(),
                self.timeouts,
                self.scope.clone(),
                self.probe,
            )
        }
    }

    /// Tells `listener` what this store waits for. A wait lasts while the store connects, or until
    /// the end of a transaction.
    pub fn report_waits_to(&mut self, listener: impl Fn(WaitEvent<'_>) + Send + Sync + 'static) {
        self.wait_listener = Some(Arc::new(listener));
    }

    pub(in crate::store) fn begin_wait(&self, task: &str) -> ServerWait {
        ServerWait::begin(self.wait_listener.clone(), task)
    }

    /// Keeps the `password_command` from prompting when this store reconnects.
    pub fn forbid_prompts(&mut self) {
        self.target.forbid_prompts();
        if let Some(server) = &mut self.server {
            server.forbid_prompts();
            self.progress.mark_connected(server.clone());
        }
    }

    /// Allows a change although a trial has disproved a rule that it relies on.
    pub fn allow_unknown_schema(&self) {
        self.trial_memory.lock().is_overridden = true;
    }

    pub(in crate::store) fn trial_memory(&self) -> TrialMemory {
        self.trial_memory.clone()
    }

    /// The service's version, if a change has found that its rules are only assumed. Only the first
    /// call returns it.
    pub fn take_assumed_version(&self) -> Option<ServiceVersion> {
        self.trial_memory.take_assumption()
    }

    /// The services whose rows have been listed under `schema`. There is at least one.
    ///
    /// That is the service of this name, except that the oldest releases list dead letters under
    /// `public`, which all services share (facts §0). A transaction needs a real service.
    pub fn services_listed_under(&self, schema: &str) -> Vec<String> {
        if schema == "public" && !self.services_using_public.is_empty() {
            Vec::from_iter(self.services_using_public.iter().cloned())
        } else {
            vec![schema.to_owned()]
        }
    }

    /// The estimated row count of a table, summed over the services used so far.
    pub fn estimated_rows(&self, table: &str) -> i64 {
        let services = self.estimated_rows.values();
        services.filter_map(|tables| tables.get(table)).sum()
    }

    /// The tables and functions for which checks were skipped so far, because the role has no grant
    /// for them.
    pub fn denied_objects(&self) -> Vec<String> {
        self.denied_objects.to_vec()
    }

    /// Lets row-level security hide rows from reads. Otherwise a read of a table with a policy
    /// fails.
    pub fn accept_partial_view(&mut self) {
        self.partial_view = true;
    }

    /// Sets the limits that the profile states for its service.
    pub fn assume_attempt_limits(&mut self, limits: AttemptLimits) {
        self.attempt_limits = limits;
    }

    pub fn has_partial_view(&self) -> bool {
        self.partial_view
    }

    /// Fails with forbidden (exit code 9) under a partial view, because a hidden row could make any
    /// decision wrong.
    pub(in crate::store) fn require_full_view(&self) -> Result<()> {
        if !self.partial_view {
            return Ok(());
        }
        Err(
            Error::new(ExitStatus::Forbidden, "a partial view is read-only")
                .hint("use a role that sees all rows, without `--partial-view`"),
        )
    }

    /// Whether the last transaction ran on a standby.
    pub fn is_on_standby(&self) -> bool {
        self.on_standby
    }

    /// Sets how much of very large tables is read from now on, and clears the earlier omissions.
    pub fn set_depth(&mut self, depth: ReadDepth) {
        self.bounds = ScanBounds::new(depth);
    }

    pub fn depth(&self) -> ReadDepth {
        self.bounds.depth
    }

    /// Descriptions of what bounded reads have omitted so far.
    pub fn omissions(&self) -> Vec<String> {
        self.bounds.omissions()
    }

    /// The errors of the optional checks that have timed out so far.
    pub fn skipped_checks(&self) -> Vec<String> {
        self.bounds.skipped_checks.to_vec()
    }

    pub fn progress(&self) -> ConnectionProgress {
        self.progress.clone()
    }

    pub fn scope(&self) -> &ServiceScope {
        &self.scope
    }

    /// Narrows the scope to `service`. It is a usage error if `--schema` named another one.
    pub fn narrow_to_service(&mut self, service: &str) -> Result<()> {
        if let ServiceScope::Named(schemas) = &self.scope
            && !schemas.iter().all(|schema| schema == service)
        {
            return Err(Error::usage(format!(
                "the operation belongs to service '{service}', which doesn't match --schema"
            )));
        }

        self.scope = ServiceScope::Named(vec![service.to_owned()]);
        Ok(())
    }

    /// The connected server, or the configured target if there is no connection.
    pub fn target(&self) -> &ConnectTarget {
        self.server.as_ref().unwrap_or(&self.target)
    }

    /// Pins the store to one server, even across reconnects, because a lock held there means
    /// nothing on the others.
    pub(in crate::store) fn pin_to_server(&mut self, server: ConnectTarget) {
        self.target = server;
    }

    /// The server's clock at the start of the last transaction.
    pub fn server_now(&self) -> Option<Instant> {
        self.server_now
    }

    /// Sets the `statement_timeout` of all later transactions.
    pub fn set_statement_timeout(&mut self, timeout: Duration) {
        self.timeouts.statement = timeout;
    }

    pub fn timeouts(&self) -> StoreTimeouts {
        self.timeouts
    }

    /// Rolls back a read transaction and passes `result` through. After a success, it doesn't wait
    /// for the server's response, which cannot affect what was read.
    pub(in crate::store) async fn end_read<T>(&mut self, result: Result<T>) -> Result<T> {
        if result.is_err() {
            let _ = self.rollback().await;
        } else if let Some(connection) = &mut self.connection {
            self.progress.mark_closed();
            connection.start_rollback().await;
        }
        result
    }

    /// Returns the connection, opening it if necessary.
    pub(in crate::store) async fn connection(&mut self) -> Result<&mut WatchedConnection> {
        let connection = match self.connection.take() {
            Some(connection) => connection,
            None => {
                let opened = self.connect_to(&self.target).await?;
                self.progress.mark_connected(opened.target.clone());
                self.server = Some(opened.target);
                WatchedConnection::new(opened.connection, self.timeouts)
            }
        };

        Ok(self.connection.insert(connection))
    }

    async fn connect_to(&self, target: &ConnectTarget) -> Result<OpenConnection> {
        // The wait begins afterwards, because the password command may prompt.
        let target = target.with_fresh_password().await?;

        let _wait = self.begin_wait("accept the connection");
        connect::open_with_known_password(&target, self.timeouts.connect).await
    }

    /// Begins a transaction and detects the schema's capabilities.
    pub(in crate::store) async fn begin(
        &mut self,
        schema: Option<&str>,
        access: TxAccess,
    ) -> Result<ReadTx<'_>> {
        let timeouts = self.timeouts;
        let bounds = if access == TxAccess::Read {
            self.bounds.clone()
        } else {
            ScanBounds::default()
        };
        let progress = self.progress.clone();

        let begin = match access {
            TxAccess::Read => "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY;",
            TxAccess::Write => "BEGIN ISOLATION LEVEL READ COMMITTED;",
            TxAccess::Fenced => "BEGIN ISOLATION LEVEL REPEATABLE READ;",
        };
        let (now, backend, mut capabilities) = self.probe_or_reconnect(begin, schema).await?;
        capabilities.has_partial_view = self.partial_view && access == TxAccess::Read;
        capabilities.configured_limits = self.attempt_limits;
        let rules = &mut capabilities.rules;
        rules.is_hold_certain = self.trial_memory.is_hold_certain(rules.holds_stream);
        self.on_standby = capabilities.is_standby;
        if capabilities.dead_letters_in_public || capabilities.service == "public" {
            self.services_using_public
                .insert(capabilities.service.clone());
        }
        let wait = self.begin_wait(BEGIN_TRANSACTION);
        let remembered = Some(self.dry_run_reads.clone().unwrap_or_default());

        let Self {
            connection: Some(connection),
            server_now,
            estimated_rows,
            denied_objects,
            probe,
            ..
        } = self
        else {
            return Err(Error::bug("the connection is gone"));
        };

        estimated_rows.insert(
            capabilities.service.clone(),
            capabilities.estimated_rows.clone(),
        );
        let queue = queue_settings(&capabilities, timeouts);
        let mut tx = ReadTx {
            queue,
            channel: connection.channel(),
            capabilities,
            rewrite: probe.rewrite,
            now,
            prefetched: PrefetchedResults::default(),
            is_read_only: access == TxAccess::Read,
            is_aborted: false,
            bounds,
            denied_objects: denied_objects.clone(),
            remembered,
            wait,
        };
        if access == TxAccess::Write {
            tx.flush(BEGIN_TRANSACTION).await?;
        }

        progress.mark_opened(backend);
        *server_now = Some(now);
        Ok(tx)
    }

    /// Whether this role can only request changes. It takes one round trip, because it needs no
    /// transaction.
    pub async fn is_requester(&mut self) -> Result<bool> {
        let no_begin = "";
        let (_, _, capabilities) = self.probe_or_reconnect(no_begin, None).await?;
        Ok(capabilities.is_requester)
    }

    /// Like [`probe_schema`], but replaces a connection that was lost while it was idle, as to
    /// `idle_session_timeout` or a gateway that has forgotten it.
    ///
    /// That is safe because our sessions hold nothing between transactions. Only the same server is
    /// tried, since the user may have approved a preview from it.
    pub(in crate::store) async fn probe_or_reconnect(
        &mut self,
        begin: &str,
        schema: Option<&str>,
    ) -> Result<(Instant, Backend, Capabilities)> {
        let was_idle = self.connection.is_some();

        match self.send_probe(begin, schema).await {
            Err(error) if was_idle && error.status() == ExitStatus::Unavailable => {
                tracing::debug!("reconnect: {}", error.message_with_causes());
                self.drop_connection();
                let opened = self.connect_to(self.target()).await?;
                self.connection = Some(WatchedConnection::new(opened.connection, self.timeouts));
                self.send_probe(begin, schema).await
            }
            result => result,
        }
    }

    async fn send_probe(
        &mut self,
        begin: &str,
        schema: Option<&str>,
    ) -> Result<(Instant, Backend, Capabilities)> {
        let probe = self.probe;
        let search_path = &self.target.search_path.clone();
        let wanted = WantedService {
            schema,
            search_path,
        };

        // Connecting is a wait of its own. A pooler makes us wait here instead, until it has a free
        // session.
        let timeout = self.timeouts.statement;
        self.connection().await?.set_statement_timeout(timeout);
        let _wait = self.begin_wait(BEGIN_TRANSACTION);
        probe_schema(self.connection().await?.channel(), begin, probe, wanted).await
    }

    /// Rolls back, and drops the connection if that fails.
    pub(in crate::store) async fn rollback(&mut self) -> Result<()> {
        self.progress.mark_closed();
        let Some(connection) = &mut self.connection else {
            return Ok(());
        };

        if let Err(error) = connection.channel().execute("ROLLBACK").await {
            self.drop_connection();
            return Err(convert_error("end the transaction", error));
        }
        Ok(())
    }

    /// Drops the connection, and makes the next one to `target`, which may have other credentials.
    pub fn switch_target(&mut self, target: ConnectTarget) {
        self.forget_connection();
        self.target = target;
    }

    /// Drops the connection, for example after it was lost.
    pub fn forget_connection(&mut self) {
        self.progress.mark_closed();
        self.drop_connection();
        self.server = None;
    }

    fn drop_connection(&mut self) {
        let given_up_at = self.connection.take().and_then(|it| it.given_up_at());
        self.silence_ended_at = self.silence_ended_at.max(given_up_at);
    }

    /// When work that began at `started_at` could reach the server. Waiting on a silent connection
    /// is no load that a caller would have to make up for.
    pub fn discount_silence(&self, started_at: std::time::Instant) -> std::time::Instant {
        self.silence_ended_at
            .map_or(started_at, |ended_at| ended_at.max(started_at))
    }

    pub async fn close(mut self) {
        if let Some(connection) = self.connection.take() {
            connection.close().await;
        }
    }
}

/// Sends `begin`, which may be empty, and the probe in one round trip.
///
/// Returns the transaction's start time, its backend and the chosen service's capabilities.
pub(in crate::store) async fn probe_schema(
    mut channel: Channel<'_>,
    begin: &str,
    probe: SchemaProbe,
    wanted: WantedService<'_>,
) -> Result<(Instant, Backend, Capabilities)> {
    let error_context = BEGIN_TRANSACTION;
    let sql = format!("{begin}{}", strip_comments(&probe.query.text()));
    let rows = channel
        .fetch_all(sqlx::raw_sql(AssertSqlSafe(sql)))
        .await
        .map_err(|error| convert_error(error_context, error))?;
    let Some((first, relations)) = rows.split_first() else {
        return Err(Error::bug("the transaction has no start time"));
    };

    let start =
        TransactionStart::from_row(first).map_err(|error| convert_error(error_context, error))?;
    let mut capabilities = (probe.choose_service)(relations, wanted)
        .map_err(|error| convert_error(error_context, error))?;
    capabilities.is_standby = start.standby;
    capabilities.session_role = start.role;
    capabilities.marked_services = start.marked_services.map(|json| json.0);
    capabilities.recorded_versions = start.recorded_versions.map(|json| json.0);

    let now = Instant::from_unix_micros(start.now);
    let backend = Backend {
        pid: start.pid,
        started_at_micros: now.to_pg_micros(),
    };
    Ok((now, backend, capabilities))
}

/// Builds the `search_path`: the service's schema, then `public` if the dead letters are there.
pub(in crate::store) fn search_path(capabilities: &Capabilities) -> String {
    let mut path = "pg_catalog".to_owned();
    if !capabilities.service.is_empty() {
        path.push_str(", ");
        path.push_str(&quote_identifier(&capabilities.service));
    }

    if capabilities.dead_letters_in_public {
        path.push_str(", public");
    }
    path
}

/// Queues the transaction-local settings.
///
/// This is the only place where a name from the catalog is written into SQL as a value. Binding it
/// would add two round trips to every transaction.
pub(in crate::store) fn queue_settings(
    capabilities: &Capabilities,
    timeouts: StoreTimeouts,
) -> CommandQueue {
    let row_security = if capabilities.has_partial_view || capabilities.filters_only_audit_log() {
        "on"
    } else {
        "off"
    };

    let settings = replace_parameters(&strip_comments(&SETTINGS.text()), |name| {
        let value = match name {
            "search_path" => &search_path(capabilities),
            "statement_timeout" => &timeout_setting(timeouts.statement),
            "lock_timeout" => &timeout_setting(timeouts.lock),
            "service" => &capabilities.service,
            "row_security" => row_security,
            _ => return None,
        };
        Some(quote_string(value))
    });
    CommandQueue::starting_with(settings)
}

fn timeout_setting(timeout: Duration) -> String {
    // 0 would mean "no limit"; a limit below a millisecond is one millisecond.
    timeout.as_millis().max(1).to_string()
}

#[derive(FromRow)]
struct TransactionStart {
    now: i64,
    pid: i32,
    standby: bool,
    role: String,
    marked_services: Option<sqlx::types::Json<Vec<String>>>,
    recorded_versions: Option<sqlx::types::Json<Vec<String>>>,
}
