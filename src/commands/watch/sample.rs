//! One sample: the results of the checks, the throughput since the previous sample, and the open operations.

use serde_json::json;

use crate::checks::CheckOptions;
use crate::commands::needs;
use crate::commands::vitals::{DiagnosedLane, Vitals};
use crate::domain::diagnosis::Cause;
use crate::domain::failure_reason::FailureReason;
use crate::domain::tables::WorkTable;
use crate::domain::tools::instant::Instant;
use crate::domain::work_row::WorkState;
use crate::error::{Error, Result};
use crate::store::Store;
use crate::store::record::activity::{self, OpenOperation};
use crate::store::service::overview::WorkCounts;
use crate::store::service::streams::Blocked;
use crate::store::service::vitals::{self, Counter};
use crate::view::{Column, Field, Kind, Rows, Shape, Summary};

/// How many blocked streams and operations are shown.
pub(super) const WORST: i64 = 10;

/// A service at one moment.
pub struct Sample {
    pub vitals: Vitals,
    counters: Vec<Counter>,
    /// The time of the previous sample.
    pub since: Option<Instant>,
    previous_counters: Vec<Counter>,
    /// `None` if the role may not read our records.
    pub operations: Option<Vec<OpenOperation>>,
}

/// Rows inserted and deleted between two samples, according to the server's counters.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Flow {
    pub stored: i64,
    pub taken: i64,
}

impl Sample {
    pub async fn fetch(store: &mut Store, options: &CheckOptions) -> Result<Self> {
        let service = Vitals::fetch(store, options).await?.pop();
        let mut vitals = service.ok_or_else(|| Error::bug("no service was looked at"))?;
        let counters = vitals.ask(store, async |tx| vitals::counters(tx).await).await.unwrap_or_default();
        let operations =
            vitals.ask(store, async |tx| activity::open_operations(tx, WORST).await).await.flatten();
        Ok(Self { vitals, counters, since: None, previous_counters: Vec::new(), operations })
    }

    /// Makes `previous` the baseline for [`Self::flow`].
    pub fn after(self, previous: Option<&Self>) -> Self {
        let Some(previous) = previous else { return self };
        Self { since: Some(previous.vitals.now), previous_counters: previous.counters.clone(), ..self }
    }

    /// A table's flow since the previous sample. `None` for the first sample, or if the counters were reset in between.
    pub(super) fn flow(&self, table: &str) -> Option<Flow> {
        let of = |counters: &[Counter]| counters.iter().find(|counter| counter.table_name == table).cloned();
        let (now, then) = (of(&self.counters)?, of(&self.previous_counters)?);
        let flow = Flow { stored: now.stored - then.stored, taken: now.taken - then.taken };
        (flow.stored >= 0 && flow.taken >= 0).then_some(flow)
    }

    fn tables(&self) -> Option<Rows> {
        let row = |table: WorkTable| TableRow {
            table,
            counts: self.vitals.table(table),
            flow: self.flow(table.wh_name()),
        };
        self.vitals.states.is_some().then(|| Rows::of(TABLES, WorkTable::ALL.map(row)))
    }

    fn died(&self) -> Option<i64> {
        self.vitals.dead_letters.as_ref().and(self.flow("wh_dead_letters")).map(|flow| flow.stored)
    }

    fn reasons(&self) -> Option<Rows> {
        Some(Rows::of(REASONS, self.vitals.dead_letters.as_ref()?.unrecovered_by_reason()))
    }
}

struct TableRow {
    table: WorkTable,
    counts: Option<WorkCounts>,
    flow: Option<Flow>,
}

impl TableRow {
    fn count(&self, state: WorkState) -> Option<i64> {
        Some(self.counts?.rows(state))
    }
}

/// The short name of the table that a lane is in.
pub(super) fn table_of(lane: &Blocked) -> String {
    WorkTable::from_wh_name(&lane.place.table)
        .map_or_else(|| lane.place.table.clone(), |table| table.name().to_owned())
}

pub(super) fn summary(samples: u64) -> Summary {
    [("samples".to_owned(), json!(samples))].into_iter().collect()
}

const TABLES: &[Field<TableRow>] = &[
    Column::new("table", "outbox, inbox or perspective").shows(|row| row.table.name().into()),
    Column::new("waiting", "unprocessed rows that nothing about themselves keeps from being claimed")
        .right()
        .shows(|row| row.count(WorkState::Waiting).into()),
    Column::new("leased", "rows that an instance holds")
        .right()
        .shows(|row| row.count(WorkState::Leased).into()),
    Column::new("retrying", "failed rows that wait for their next try")
        .right()
        .shows(|row| row.count(WorkState::Retrying).into()),
    Column::new("scheduled", "rows that never failed and wait for their time")
        .right()
        .shows(|row| row.count(WorkState::Scheduled).into()),
    Column::new("parked", "rows that wait for ever").right().shows(|row| row.count(WorkState::Parked).into()),
    Column::new("poison", "rows of any state whose attempts reach --min-attempts")
        .right()
        .shows(|row| row.counts.map(|counts| counts.poison).into()),
    Column::new("oldest_waiting", "when the oldest waiting row was stored")
        .shows(|row| row.counts.and_then(|counts| counts.oldest_waiting).into()),
    Column::new(
        "stored",
        "rows stored since the sample before, as the server counts; null where that is not known",
    )
    .right()
    .shows(|row| row.flow.map(|flow| flow.stored).into()),
    Column::new("taken", "rows taken away since then")
        .right()
        .shows(|row| row.flow.map(|flow| flow.taken).into()),
];

const REASONS: &[Field<(FailureReason, i64)>] = &[
    Column::new("failure_reason", "why they died").shows(|(reason, _)| reason.to_string().into()),
    Column::new("count", "dead letters that are neither recovered nor given up")
        .right()
        .shows(|&(_, count)| count.into()),
];

const STREAMS: &[Field<DiagnosedLane>] = &[
    Column::new("stream_id", "the stream; null for a row without one")
        .shows(|row| row.lane.stream_id().into()),
    Column::new("table", "whose rows wait: outbox, inbox or perspective")
        .shows(|row| table_of(&row.lane).into()),
    Column::new("cause", "why the head does not move, as in stream-diagnosis")
        .shows(|row| row.cause.as_ref().map(Cause::name).into()),
    Column::new("stalled", "whether the head never moves by itself")
        .shows(|row| row.cause.as_ref().map(Cause::stalls).into()),
    Column::new("since", "when the head was stored").shows(|row| row.lane.place.since.into()),
    Column::new("message_id", "the head").shows(|row| row.lane.place.head.into()),
];

const OPERATIONS: &[Field<OpenOperation>] = &[
    Column::new("operation_id", "the operation").shows(|operation| operation.operation_id.into()),
    Column::new("action", "what it does").shows(|operation| operation.action.clone().into()),
    Column::new("state", "awaiting-approval, planned or running")
        .shows(|operation| operation.state.clone().into()),
    Column::new("actor", "who planned it").shows(|operation| operation.actor.clone().into()),
    Column::new("started_at", "when it was planned").shows(|operation| operation.started_at.into()),
    Column::new("matched", "its items").right().shows(|operation| operation.matched.into()),
    Column::new("done", "items changed").right().shows(|operation| operation.done.into()),
    Column::new("skipped", "items left alone because of their state")
        .right()
        .shows(|operation| operation.skipped.into()),
    Column::new("failed", "items that could not be changed")
        .right()
        .shows(|operation| operation.failed.into()),
    Column::new("pending", "items not looked at yet").right().shows(|operation| operation.pending.into()),
];

pub static KIND: Kind<Sample> = Kind {
    name: "watch-sample",
    version: 1,
    doc: "One service at one moment",
    columns: &[
        Column::new("service", "schema of the service").shows(|sample| sample.vitals.service.clone().into()),
        Column::new("at", "the server's time of the sample").shows(|sample| sample.vitals.now.into()),
        Column::new("since", "that of the sample before; null for the first one")
            .shows(|sample| sample.since.into()),
        Column::nested(
            "needs",
            "what somebody has to see to, the most urgent first, and what could not be found out",
            &needs::COLUMNS,
        )
        .shows(|sample| needs::rows(&sample.vitals.findings).into()),
        Column::nested("tables", "the work tables; null where they could not be read", &TABLES)
            .shows(|sample| sample.tables().into()),
        Column::new(
            "died",
            "dead letters stored since the sample before, as the server counts; null where that is not known",
        )
        .shows(|sample| sample.died().into()),
        Column::nested(
            "reasons",
            "dead letters by reason, most first; null where the service keeps none",
            &REASONS,
        )
        .shows(|sample| sample.reasons().into()),
        Column::new("blocked_streams", "heads of streams that block")
            .shows(|sample| sample.vitals.survey().map(|survey| survey.blocked).into()),
        Column::new("stalled_streams", "heads of streams that never move by themselves")
            .shows(|sample| sample.vitals.survey().map(|survey| survey.stalled).into()),
        Column::new("partial", "not all streams could be looked at, so that there may be more")
            .shows(|sample| sample.vitals.survey().is_none_or(|survey| survey.partial).into()),
        Column::nested(
            "worst_streams",
            "the ten blocked or stalled streams whose head was stored first",
            &STREAMS,
        )
        .shows(|sample| Rows::of(STREAMS, sample.vitals.diagnosed_lanes()).into()),
        Column::new("instances_live", "instances that are alive")
            .shows(|sample| sample.vitals.instances().map(|(live, _)| live).into()),
        Column::new("instances_gone", "registered instances that are not")
            .shows(|sample| sample.vitals.instances().map(|(_, gone)| gone).into()),
        Column::nested(
            "operations",
            "the latest ten that are planned or under way; null where our records may not be read",
            &OPERATIONS,
        )
        .shows(|sample| sample.operations.as_ref().map(|open| Rows::of(OPERATIONS, open)).into()),
    ],
    id: "service",
    shape: Shape::Record,
    summary: &[("samples", "how many there are")],
};
