//! Counts the rows of each work table by state.

use std::collections::BTreeMap;

use sqlx::FromRow;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::attempt_limit::PoisonThreshold;
use crate::domain::row_wait::is_late;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkState;
use crate::error::Result;
use crate::store::postgres::query::Query;
use crate::store::postgres::read::{ReadTx, read};
use crate::store::postgres::statement::{Statement, statement, statement_if};
use crate::store::service::fragments::{
    UNPROCESSED_INBOX, UNPROCESSED_OUTBOX, UNPROCESSED_PERSPECTIVE,
};
use crate::store::service::health::instances;
use crate::store::service::partial_reads::{self, TablePart};
use crate::store::service::streams::OldestWaiting;

queries! {
    COUNT_OUTBOX = [UNPROCESSED_OUTBOX, COUNTS];
    COUNT_INBOX = [UNPROCESSED_INBOX, COUNTS];
    COUNT_PERSPECTIVE = [UNPROCESSED_PERSPECTIVE, COUNTS];

    LONGEST_OUTBOX = [UNPROCESSED_OUTBOX, WAITS, LONGEST_WAITS];
    LONGEST_INBOX = [UNPROCESSED_INBOX, WAITS, LONGEST_WAITS];
    LONGEST_PERSPECTIVE = [UNPROCESSED_PERSPECTIVE, WAITS, LONGEST_WAITS];

    OLDEST_OUTBOX = [UNPROCESSED_OUTBOX, WAITS, OLDEST_MESSAGE];
    OLDEST_INBOX = [UNPROCESSED_INBOX, WAITS, OLDEST_MESSAGE];
    OLDEST_PERSPECTIVE = [UNPROCESSED_PERSPECTIVE, WAITS, OLDEST_MESSAGE];

    // The changes of the last day that have let messages run again.
    RECENT_RETURNS = ["
        SELECT o.operation_id, coalesce(o.settled_at, now())
        FROM whizbang_operator.operations AS o
        WHERE o.service = $service AND returns_messages(o)
          AND o.started_at > now() - interval '1 day' AND (o.done > 0 OR o.state = 'running')"];
}

const WAITS: &str = include_str!("overview/waits.sql");
const LONGEST_WAITS: &str = include_str!("overview/longest_waits.sql");
const OLDEST_MESSAGE: &str = include_str!("overview/oldest_message.sql");
const COUNTS: &str = include_str!("overview/counts.sql");

/// The counts of one work table's unprocessed rows.
#[derive(Clone, Copy, Debug, Default, FromRow)]
pub struct WorkCounts {
    total: i64,
    coalescing: i64,
    leased: i64,
    /// Rows that wait for a later time: parked, retrying or scheduled.
    delayed: i64,
    parked: i64,
    retrying: i64,
    /// Rows of any state with the Failed bit.
    pub failed: i64,
    /// Rows that seem to keep failing, but aren't poison candidates yet.
    pub(super) failing: i64,
    /// Poison candidates of any state.
    pub poison: i64,
    /// Poison candidates without an error.
    pub silent_poison: i64,
    /// Outbox rows to which the service's recovery gave an unreadable envelope type (facts §3.6).
    pub damaged: i64,
    /// Outbox rows that aren't parked, and whose error shows that the broker rejects publishes.
    pub rejected: i64,
    /// Rows that may need an operator but that no index finds: their lease has no expiry, or their
    /// grouping is overdue.
    pub hidden: i64,
    pub oldest: Option<Instant>,
    /// Since when the longest-waiting row has been due, among those that are not [`idle`](Self::idle).
    pub oldest_waiting: Option<Instant>,
    /// The same for the rows that an instance holds.
    pub oldest_leased: Option<Instant>,
    /// Due rows that a running service postpones on purpose.
    pub idle: i64,
    oldest_idle: Option<Instant>,
}

impl WorkCounts {
    /// The rows that will run without an operator.
    pub fn backlog(&self) -> i64 {
        self.due() + self.count_in(WorkState::Retrying) + self.count_in(WorkState::Scheduled)
    }

    /// The rows whose time has come, whether or not an instance holds them.
    pub fn due(&self) -> i64 {
        self.count_in(WorkState::Waiting) + self.count_in(WorkState::Leased)
    }

    /// Since when the longest-waiting of the [`due`](Self::due) rows has been due.
    pub fn oldest_due(&self) -> Option<Instant> {
        [self.oldest_waiting, self.oldest_leased]
            .into_iter()
            .flatten()
            .min()
    }

    /// Counts idle work as late, like any other waiting row.
    fn stop_excusing_idle_work(&mut self) {
        let oldest = [self.oldest_waiting, self.oldest_idle.take()];
        self.oldest_waiting = oldest.into_iter().flatten().min();
        self.idle = 0;
    }

    pub fn count_in(&self, state: WorkState) -> i64 {
        match state {
            WorkState::Done => 0,
            WorkState::Coalescing => self.coalescing,
            WorkState::Leased => self.leased,
            WorkState::Parked => self.parked,
            WorkState::Retrying => self.retrying,
            WorkState::Scheduled => self.delayed - self.parked - self.retrying,
            WorkState::Waiting => self.total - self.coalescing - self.leased - self.delayed,
        }
    }
}

pub type WorkCountsByTable = BTreeMap<WorkTable, WorkCounts>;

/// The tables that have rows which may need an operator, but which no index finds.
pub fn tables_with_hidden_rows(counts: &WorkCountsByTable) -> Vec<WorkTable> {
    counts
        .iter()
        .filter(|(_, counts)| counts.hidden > 0)
        .map(|(table, _)| *table)
        .collect()
}

/// Counts the unprocessed rows of each work table.
pub async fn count_by_state(
    tx: &mut ReadTx<'_>,
    threshold: PoisonThreshold,
) -> Result<WorkCountsByTable> {
    const ERROR_CONTEXT: &str = "count the work rows";
    super::note_hidden_lock_waiters(tx);
    let [counts @ .., returns] = tx
        .batch(ERROR_CONTEXT, count_queries(tx, threshold))
        .await?;

    let mut states = WorkCountsByTable::new();
    for (table, rows) in WorkTable::ALL.into_iter().zip(&counts) {
        states.insert(table, read(ERROR_CONTEXT, rows)?.pop().unwrap_or_default());
    }

    let returns = RecentReturns(read(ERROR_CONTEXT, &returns)?);
    discount_time_outside_queue(tx, &mut states, &returns).await?;

    let has_idle_work = states.values().any(|counts| counts.idle > 0);
    if has_idle_work && instances::fetch_live_ids(tx).await?.is_empty() {
        for counts in states.values_mut() {
            counts.stop_excusing_idle_work();
        }
    }
    Ok(states)
}

/// Corrects the longest waits for the time that replayed or unparked messages were not waiting.
async fn discount_time_outside_queue(
    tx: &mut ReadTx<'_>,
    states: &mut WorkCountsByTable,
    returns: &RecentReturns,
) -> Result<()> {
    for (&table, counts) in states {
        if let Some(since) = counts.oldest_due()
            && returns.may_shorten(since, tx.now())
        {
            let queries = [LONGEST_OUTBOX, LONGEST_INBOX, LONGEST_PERSPECTIVE];
            let query = returns.bind(for_table(tx, table, queries));
            let longest = tx
                .fetch_optional(RecentReturns::ERROR_CONTEXT, query)
                .await?;
            (counts.oldest_waiting, counts.oldest_leased) = longest.unwrap_or_default();
        }
    }
    Ok(())
}

/// The recent changes that have returned messages to their queues, each with its time.
pub(in crate::store) struct RecentReturns(Vec<(Uuid, Instant)>);

impl RecentReturns {
    const ERROR_CONTEXT: &str = "look for replayed messages";

    fn query(tx: &ReadTx<'_>) -> Statement {
        statement_if(tx.capabilities().operations_readable, RECENT_RETURNS)
            .param("service", tx.service())
    }

    pub async fn fetch(tx: &mut ReadTx<'_>) -> Result<Self> {
        let [rows] = tx.batch(Self::ERROR_CONTEXT, [Self::query(tx)]).await?;
        Ok(Self(read(Self::ERROR_CONTEXT, &rows)?))
    }

    /// Whether they could shorten a wait that seems to have begun at `since`. One that isn't late
    /// alarms nobody, so it isn't worth another look at the table.
    pub fn may_shorten(&self, since: Instant, now: Instant) -> bool {
        !self.0.is_empty() && is_late(since, now)
    }

    /// Finds the message that has waited longest, counting from its return if it had one.
    pub async fn find_oldest(
        &self,
        tx: &mut ReadTx<'_>,
        table: WorkTable,
    ) -> Result<Option<OldestWaiting>> {
        let query = for_table(tx, table, [OLDEST_OUTBOX, OLDEST_INBOX, OLDEST_PERSPECTIVE]);
        tx.fetch_optional(Self::ERROR_CONTEXT, self.bind(query))
            .await
    }

    /// Sets the parameters of `waits.sql`.
    fn bind(&self, query: Statement) -> Statement {
        let (operations, times): (Vec<Uuid>, Vec<Instant>) = self.0.iter().copied().unzip();
        query.param("operations", operations).param("times", times)
    }
}

/// The queries behind [`count_by_state`], for batching.
pub fn count_queries(tx: &ReadTx<'_>, threshold: PoisonThreshold) -> [Statement; 4] {
    let [outbox, inbox, perspective] = WorkTable::ALL.map(|table| {
        for_table(tx, table, [COUNT_OUTBOX, COUNT_INBOX, COUNT_PERSPECTIVE])
            .param("poison_tries", threshold.of(table))
    });
    [outbox, inbox, perspective, RecentReturns::query(tx)]
}

pub(super) fn for_table(
    tx: &ReadTx<'_>,
    table: WorkTable,
    [outbox, inbox, perspective]: [Query; 3],
) -> Statement {
    let (query, cutoff) = match table {
        WorkTable::Outbox => (outbox, partial_reads::scan_cutoff(tx, TablePart::Outbox)),
        WorkTable::Inbox => (inbox, None),
        WorkTable::Perspective => (perspective, None),
    };
    statement(query).with_scan_cutoff(cutoff)
}
