//! One sample: the results of the checks, the throughput since the previous sample, and the open
//! operations.

use serde_json::json;

use crate::base::instant::Instant;
use crate::domain::diagnosis::WaitCause;
use crate::domain::failure_reason::FailureReason;
use crate::domain::recorded::Recorded;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkState;
use crate::error::{Error, Result};
use crate::monitoring::health::vitals::{DiagnosedLane, ServiceVitals};
use crate::monitoring::health::{CheckOptions, attention};
use crate::output::format::{Field, NestedRows, ReportKind, ReportShape, Summary, fields};
use crate::store::Store;
use crate::store::operator::activity::{self, OpenOperation};
use crate::store::service::health::throughput::{self, TableCounter};
use crate::store::service::work_rows::overview::WorkCounts;

/// How many blocked streams and operations are shown.
pub(super) const MAX_LISTED: i64 = 10;

/// A service at one moment.
pub struct Sample {
    pub vitals: ServiceVitals,
    counters: Vec<TableCounter>,
    /// The time of the previous sample.
    pub previous_sample_at: Option<Instant>,
    previous_counters: Vec<TableCounter>,
    /// The open operations, or `None` if the role can't read the audit log.
    pub operations: Option<Vec<OpenOperation>>,
}

/// Rows inserted and deleted between two samples, according to the server's counters.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct TableFlow {
    inserted: i64,
    deleted: i64,
}

impl Sample {
    pub async fn fetch(store: &mut Store, options: &CheckOptions) -> Result<Self> {
        let service = ServiceVitals::fetch(store, options).await?.pop();
        let mut vitals = service.ok_or_else(|| Error::bug("no service was sampled"))?;
        let counters = vitals
            .try_read(store, async |tx| throughput::fetch_counters(tx).await)
            .await
            .unwrap_or_default();
        let operations = vitals
            .try_read(store, async |tx| {
                activity::list_open_operations(tx, MAX_LISTED).await
            })
            .await
            .flatten();

        Ok(Self {
            vitals,
            counters,
            previous_sample_at: None,
            previous_counters: Vec::new(),
            operations,
        })
    }

    /// Makes `previous` the baseline for [`Self::flow`].
    pub fn with_baseline(self, previous: Option<&Self>) -> Self {
        let Some(previous) = previous else {
            return self;
        };

        Self {
            previous_sample_at: Some(previous.vitals.now),
            previous_counters: previous.counters.clone(),
            ..self
        }
    }

    /// Computes a table's flow since the previous sample. Returns `None` for the first sample, or
    /// if the counters were reset in between.
    fn flow(&self, table: &str) -> Option<TableFlow> {
        let is_table = |counter: &&TableCounter| counter.table_name == table;
        let current = self.counters.iter().find(is_table)?;
        let previous = self.previous_counters.iter().find(is_table)?;
        let flow = TableFlow {
            inserted: current.stored - previous.stored,
            deleted: current.taken - previous.taken,
        };

        (flow.inserted >= 0 && flow.deleted >= 0).then_some(flow)
    }

    fn work_table_rows(&self) -> Option<NestedRows> {
        // The work tables could not be read.
        self.vitals.work_counts.as_ref()?;

        let rows = WorkTable::ALL.map(|table| WorkTableSample {
            table,
            counts: self.vitals.table_counts(table),
            flow: self.flow(table.wh_name()),
        });
        Some(NestedRows::new(TABLE_COLUMNS, rows))
    }

    fn new_dead_letters(&self) -> Option<i64> {
        // The dead letters could not be read.
        self.vitals.dead_letters.as_ref()?;
        Some(self.flow("wh_dead_letters")?.inserted)
    }

    pub(super) fn dead_letters_per_minute(&self) -> Option<i64> {
        let millis =
            i64::try_from(self.vitals.now.since(self.previous_sample_at?)?.as_millis()).ok()?;
        (self.new_dead_letters()? * 60_000).checked_div(millis)
    }

    fn reason_rows(&self) -> Option<NestedRows> {
        let counts = self.vitals.dead_letters.as_ref()?.unrecovered_by_reason();
        Some(NestedRows::new(REASON_COLUMNS, counts))
    }

    fn is_partial(&self) -> bool {
        self.vitals
            .survey()
            .is_none_or(|survey| survey.is_incomplete)
    }

    fn operation_rows(&self) -> Option<NestedRows> {
        Some(NestedRows::new(
            OPERATION_COLUMNS,
            self.operations.as_ref()?,
        ))
    }
}

struct WorkTableSample {
    table: WorkTable,
    counts: Option<WorkCounts>,
    flow: Option<TableFlow>,
}

impl WorkTableSample {
    fn count(&self, state: WorkState) -> Option<i64> {
        Some(self.counts?.count_in(state))
    }
}

pub(super) fn summary(sample_count: u64) -> Summary {
    Summary::from_iter([("samples".to_owned(), json!(sample_count))])
}

const TABLE_COLUMNS: &[Field<WorkTableSample>] = &fields!(|row| {
    /// outbox, inbox or perspective
    table: row.table.name(),
    /// unprocessed rows that are claimable, based on row state alone
    waiting: row.count(WorkState::Waiting),
    /// rows leased by an instance
    leased: row.count(WorkState::Leased),
    /// failed rows waiting for a retry
    retrying: row.count(WorkState::Retrying),
    /// rows scheduled for later that have never failed
    scheduled: row.count(WorkState::Scheduled),
    /// rows parked indefinitely
    parked: row.count(WorkState::Parked),
    /// rows in any state that have reached --min-attempts
    poison: row.counts.map(|counts| counts.poison),
    /// when the oldest waiting row was stored, apart from idle work that is not late yet
    oldest_waiting: row.counts.and_then(|counts| counts.oldest_waiting),
    /// when the oldest due row became due, whether or not it is leased
    [wide_only] oldest_due: row.counts.and_then(|counts| counts.oldest_due()),
    /// rows inserted since the previous sample, from the server's statistics; null if unknown
    stored: row.flow.map(|flow| flow.inserted),
    /// rows deleted since the previous sample
    taken: row.flow.map(|flow| flow.deleted),
});

const REASON_COLUMNS: &[Field<(FailureReason, i64)>] = &fields!(|(reason, count)| {
    /// the failure reason
    failure_reason: reason.to_string(),
    /// dead letters that are neither recovered nor given up
    count: *count,
});

const STREAM_COLUMNS: &[Field<DiagnosedLane>] = &fields!(|row| {
    /// the stream; null if the row has none
    stream_id: row.lane.stream_id(),
    /// the work table: outbox, inbox or perspective
    table: Recorded::decode(&row.lane.position.table).short_name(),
    /// why the head is not progressing, as in stream-diagnosis
    cause: row.cause.as_ref().map(WaitCause::name),
    /// whether the head is stuck until someone intervenes
    stalled: row.cause.as_ref().map(WaitCause::is_stalled),
    /// when the head was stored
    since: row.lane.position.since,
    /// the message at the head of the stream
    message_id: row.lane.position.head,
});

const OPERATION_COLUMNS: &[Field<OpenOperation>] = &fields!(|operation| {
    /// the operation
    operation_id,
    /// what it does
    action: operation.action.as_str(),
    /// awaiting-approval, planned or running
    state: operation.state.name(),
    /// who planned it
    actor,
    /// when it was planned
    started_at,
    /// number of items
    matched,
    /// items changed
    done,
    /// items skipped because of their state
    skipped,
    /// items that could not be changed
    failed,
    /// items not processed yet
    pending,
});

pub static KIND: ReportKind<Sample> = ReportKind {
    name: "watch-sample",
    version: 1,
    doc: "One service at one moment",
    columns: &fields!(|sample| {
        /// schema of the service
        service: sample.vitals.service,
        /// when the sample was taken, by the server's clock
        at: sample.vitals.now,
        /// when the previous sample was taken; null for the first sample
        since: sample.previous_sample_at,
        /// problems that need attention, most urgent first, followed by checks with no result
        [rows_of(&attention::COLUMNS)] needs: attention::to_rows(&sample.vitals.check_results),
        /// the work tables; null if they could not be read
        [rows_of(&TABLE_COLUMNS)] tables: sample.work_table_rows(),
        /// dead letters added since the previous sample, from the server's statistics; null if
        /// unknown
        died: sample.new_dead_letters(),
        /// dead letters by reason, most frequent first; null if the service doesn't keep dead
        /// letters
        [rows_of(&REASON_COLUMNS)] reasons: sample.reason_rows(),
        /// stream heads that block later rows
        blocked_streams: sample.vitals.survey().map(|survey| survey.blocked),
        /// stream heads that are stuck until someone intervenes
        stalled_streams: sample.vitals.survey().map(|survey| survey.stalled),
        /// whether the stream scan was incomplete, so there may be more
        partial: sample.is_partial(),
        /// the ten blocked or stalled streams with the oldest heads
        [rows_of(&STREAM_COLUMNS)]
        worst_streams: NestedRows::new(STREAM_COLUMNS, sample.vitals.diagnosed_lanes()),
        /// live instances
        instances_live: sample.vitals.instance_counts().map(|(live, _)| live),
        /// registered instances that are no longer live
        instances_gone: sample.vitals.instance_counts().map(|(_, gone)| gone),
        /// the ten latest planned or running operations; null if the role can't read the audit log
        [rows_of(&OPERATION_COLUMNS)] operations: sample.operation_rows(),
    }),
    id: "service",
    shape: ReportShape::Record,
    summary: &[("samples", "number of samples")],
};
