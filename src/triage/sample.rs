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
use crate::output::format::{Column, Field, NestedRows, ReportKind, ReportShape, Summary};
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
        // The service keeps no dead letters, or they could not be read.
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

const TABLE_COLUMNS: &[Field<WorkTableSample>] = &[
    Column::new("table", "outbox, inbox or perspective").with_cell(|row| row.table.name().into()),
    Column::new(
        "waiting",
        "unprocessed rows that are claimable, based on row state alone",
    )
    .align_right()
    .with_cell(|row| row.count(WorkState::Waiting).into()),
    Column::new("leased", "rows leased by an instance")
        .align_right()
        .with_cell(|row| row.count(WorkState::Leased).into()),
    Column::new("retrying", "failed rows waiting for a retry")
        .align_right()
        .with_cell(|row| row.count(WorkState::Retrying).into()),
    Column::new(
        "scheduled",
        "rows scheduled for later that have never failed",
    )
    .align_right()
    .with_cell(|row| row.count(WorkState::Scheduled).into()),
    Column::new("parked", "rows parked indefinitely")
        .align_right()
        .with_cell(|row| row.count(WorkState::Parked).into()),
    Column::new(
        "poison",
        "rows in any state that have reached --min-attempts",
    )
    .align_right()
    .with_cell(|row| row.counts.map(|counts| counts.poison).into()),
    Column::new(
        "oldest_waiting",
        "when the oldest waiting row was stored, apart from idle work that is not late yet",
    )
    .with_cell(|row| row.counts.and_then(|counts| counts.oldest_waiting).into()),
    Column::new(
        "oldest_due",
        "when the oldest due row became due, whether or not it is leased",
    )
    .wide_only()
    .with_cell(|row| row.counts.and_then(|counts| counts.oldest_due()).into()),
    Column::new(
        "stored",
        "rows inserted since the previous sample, from the server's statistics; null if unknown",
    )
    .align_right()
    .with_cell(|row| row.flow.map(|flow| flow.inserted).into()),
    Column::new("taken", "rows deleted since the previous sample")
        .align_right()
        .with_cell(|row| row.flow.map(|flow| flow.deleted).into()),
];

const REASON_COLUMNS: &[Field<(FailureReason, i64)>] = &[
    Column::new("failure_reason", "the failure reason")
        .with_cell(|(reason, _)| reason.to_string().into()),
    Column::new(
        "count",
        "dead letters that are neither recovered nor given up",
    )
    .align_right()
    .with_cell(|&(_, count)| count.into()),
];

const STREAM_COLUMNS: &[Field<DiagnosedLane>] = &[
    Column::new("stream_id", "the stream; null if the row has none")
        .with_cell(|row| row.lane.stream_id().into()),
    Column::new("table", "the work table: outbox, inbox or perspective").with_cell(|row| {
        Recorded::decode(&row.lane.position.table)
            .short_name()
            .into()
    }),
    Column::new(
        "cause",
        "why the head is not progressing, as in stream-diagnosis",
    )
    .with_cell(|row| row.cause.as_ref().map(WaitCause::name).into()),
    Column::new(
        "stalled",
        "whether the head is stuck until someone intervenes",
    )
    .with_cell(|row| row.cause.as_ref().map(WaitCause::is_stalled).into()),
    Column::new("since", "when the head was stored")
        .with_cell(|row| row.lane.position.since.into()),
    Column::new("message_id", "the message at the head of the stream")
        .with_cell(|row| row.lane.position.head.into()),
];

const OPERATION_COLUMNS: &[Field<OpenOperation>] = &[
    Column::new("operation_id", "the operation")
        .with_cell(|operation| operation.operation_id.into()),
    Column::new("action", "what it does").with_cell(|operation| operation.action.as_str().into()),
    Column::new("state", "awaiting-approval, planned or running")
        .with_cell(|operation| operation.state.name().into()),
    Column::new("actor", "who planned it").with_cell(|operation| operation.actor.clone().into()),
    Column::new("started_at", "when it was planned")
        .with_cell(|operation| operation.started_at.into()),
    Column::new("matched", "number of items")
        .align_right()
        .with_cell(|operation| operation.matched.into()),
    Column::new("done", "items changed")
        .align_right()
        .with_cell(|operation| operation.done.into()),
    Column::new("skipped", "items skipped because of their state")
        .align_right()
        .with_cell(|operation| operation.skipped.into()),
    Column::new("failed", "items that could not be changed")
        .align_right()
        .with_cell(|operation| operation.failed.into()),
    Column::new("pending", "items not processed yet")
        .align_right()
        .with_cell(|operation| operation.pending.into()),
];

pub static KIND: ReportKind<Sample> = ReportKind {
    name: "watch-sample",
    version: 1,
    doc: "One service at one moment",
    columns: &[
        Column::new("service", "schema of the service")
            .with_cell(|sample| sample.vitals.service.clone().into()),
        Column::new("at", "when the sample was taken, by the server's clock")
            .with_cell(|sample| sample.vitals.now.into()),
        Column::new(
            "since",
            "when the previous sample was taken; null for the first sample",
        )
        .with_cell(|sample| sample.previous_sample_at.into()),
        Column::nested(
            "needs",
            "problems that need attention, most urgent first, followed by checks with no result",
            &attention::COLUMNS,
        )
        .with_cell(|sample| attention::to_rows(&sample.vitals.check_results).into()),
        Column::nested(
            "tables",
            "the work tables; null if they could not be read",
            &TABLE_COLUMNS,
        )
        .with_cell(|sample| sample.work_table_rows().into()),
        Column::new(
            "died",
            "dead letters added since the previous sample, from the server's statistics; null if \
             unknown",
        )
        .with_cell(|sample| sample.new_dead_letters().into()),
        Column::nested(
            "reasons",
            "dead letters by reason, most frequent first; null if the service doesn't keep dead \
             letters",
            &REASON_COLUMNS,
        )
        .with_cell(|sample| sample.reason_rows().into()),
        Column::new("blocked_streams", "stream heads that block later rows")
            .with_cell(|sample| sample.vitals.survey().map(|survey| survey.blocked).into()),
        Column::new(
            "stalled_streams",
            "stream heads that are stuck until someone intervenes",
        )
        .with_cell(|sample| sample.vitals.survey().map(|survey| survey.stalled).into()),
        Column::new(
            "partial",
            "whether the stream scan was incomplete, so there may be more",
        )
        .with_cell(|sample| sample.is_partial().into()),
        Column::nested(
            "worst_streams",
            "the ten blocked or stalled streams with the oldest heads",
            &STREAM_COLUMNS,
        )
        .with_cell(|sample| {
            NestedRows::new(STREAM_COLUMNS, sample.vitals.diagnosed_lanes()).into()
        }),
        Column::new("instances_live", "live instances")
            .with_cell(|sample| sample.vitals.instance_counts().map(|(live, _)| live).into()),
        Column::new(
            "instances_gone",
            "registered instances that are no longer live",
        )
        .with_cell(|sample| sample.vitals.instance_counts().map(|(_, gone)| gone).into()),
        Column::nested(
            "operations",
            "the ten latest planned or running operations; null if the role can't read the audit \
             log",
            &OPERATION_COLUMNS,
        )
        .with_cell(|sample| sample.operation_rows().into()),
    ],
    id: "service",
    shape: ReportShape::Record,
    summary: &[("samples", "number of samples")],
};
