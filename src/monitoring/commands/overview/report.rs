//! The overview as a report, for machine formats, `--wide` and `--columns`.

use serde_json::json;

use crate::base::instant::Instant;
use crate::commands::stream::blocked::{SURVEY_FIELDS, survey_fields};
use crate::domain::diagnosis::{LaneSurvey, SurveyScope, WaitCause};
use crate::domain::recorded::Recorded;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkState;
use crate::error::Result;
use crate::monitoring::health::attention;
use crate::monitoring::health::vitals::{DiagnosedLane, ServiceVitals};
use crate::output::format::{Column, Field, Format, NestedRows, ReportKind, ReportShape, Summary};
use crate::reporting::status_fields::STATUS;
use crate::session::context::Context;
use crate::store::service::dead_letters::totals::StatusCount;
use crate::store::service::work_rows::overview::WorkCounts;

/// The number of blocked streams that are listed.
const MAX_WORST_STREAMS: usize = 5;

pub(super) fn print(context: &mut Context<'_>, services: &[ServiceVitals]) -> Result<()> {
    let layout = context.console.layout_mut();
    if layout.format == Format::Markdown && !layout.wide && layout.columns.is_none() {
        // A ticket should open with the problems, as the screen does.
        let columns = ["service", "needs", "on_hold", "tables", "dead_letters"];
        layout.columns = Some(columns.map(str::to_owned).into());
    }

    let not_searched: Vec<String> = services
        .iter()
        .filter_map(|service| service.streams.as_ref())
        .flat_map(|streams| streams.gaps.clone())
        .collect();
    let survey: LaneSurvey = services.iter().filter_map(ServiceVitals::survey).sum();
    let summary: Summary = survey_fields(&survey)
        .chain([("not_searched".to_owned(), json!(not_searched))])
        .collect();
    context.emit(&KIND, services, &summary)?;

    for note in &not_searched {
        context.console.note(note);
    }
    Ok(())
}

fn describe_verdict(service: &ServiceVitals) -> Option<String> {
    let standstill = match &service.circumstances {
        Some(circumstances) if service.instance_counts().is_some() => {
            circumstances.standstill_reason()
        }
        _ => Some("the instances are unknown"),
    };
    Some(service.survey()?.summary(standstill, SurveyScope::All))
}

fn work_table_rows(service: &ServiceVitals) -> Option<NestedRows> {
    let row = |table: WorkTable| OverviewTableRow {
        table,
        counts: service.table_counts(table),
        survey: service
            .streams
            .as_ref()
            .and_then(|streams| streams.surveys.get(&table))
            .copied(),
    };

    service
        .work_counts
        .is_some()
        .then(|| NestedRows::new(WORK_TABLE_COLUMNS, WorkTable::ALL.map(row)))
}

fn dead_letter_rows(service: &ServiceVitals) -> Option<NestedRows> {
    Some(NestedRows::new(
        DEAD_LETTER_COLUMNS,
        service.dead_letters.as_ref()?.by_status(),
    ))
}

fn worst_stream_rows(service: &ServiceVitals) -> Option<NestedRows> {
    let worst = service.diagnosed_lanes().take(MAX_WORST_STREAMS);
    service
        .streams
        .is_some()
        .then(|| NestedRows::new(STREAM_COLUMNS, worst))
}

struct OverviewTableRow {
    table: WorkTable,
    counts: Option<WorkCounts>,
    survey: Option<LaneSurvey>,
}

impl OverviewTableRow {
    fn count(&self, state: WorkState) -> Option<i64> {
        Some(self.counts?.count_in(state))
    }

    /// Counts coalescing rows, which only the outbox has.
    fn coalescing(&self) -> Option<i64> {
        match self.table {
            WorkTable::Outbox => self.count(WorkState::Coalescing),
            _ => None,
        }
    }

    /// Counts blocked streams. Inbox streams rarely block, so zero is omitted for the inbox.
    fn blocked(&self) -> Option<i64> {
        let blocked = self.survey?.blocked;
        (self.table != WorkTable::Inbox || blocked > 0).then_some(blocked)
    }
}

fn perspective_name(row: &DiagnosedLane) -> Option<&str> {
    Some(row.lane.position.perspective.as_str()).filter(|name| !name.is_empty())
}

fn scheduled_for(row: &DiagnosedLane) -> Option<Instant> {
    row.lane.head.as_read()?.row.scheduled_for
}

// A column is null where it does not apply.
const WORK_TABLE_COLUMNS: &[Field<OverviewTableRow>] = &[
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
    .low_priority()
    .with_cell(|row| row.count(WorkState::Scheduled).into()),
    Column::new("parked", "rows parked indefinitely")
        .align_right()
        .with_cell(|row| row.count(WorkState::Parked).into()),
    Column::new(
        "coalescing",
        "outbox rows waiting for the coalesce worker; these are not stuck",
    )
    .align_right()
    .low_priority()
    .with_cell(|row| row.coalescing().into()),
    Column::new("failed", "rows in any state with the Failed bit set")
        .align_right()
        .with_cell(|row| row.counts.unwrap_or_default().failed.into()),
    Column::new(
        "poison",
        "rows in any state that have reached --min-attempts",
    )
    .align_right()
    .with_cell(|row| row.counts.map(|counts| counts.poison).into()),
    Column::new(
        "blocked",
        "stream heads that block later rows, counted per table and perspective; null for the inbox \
         unless an event blocks there",
    )
    .align_right()
    .with_cell(|row| row.blocked().into()),
    Column::new(
        "stalled",
        "stream heads that are stuck until someone intervenes, whether or not they block other \
         rows",
    )
    .align_right()
    .with_cell(|row| row.survey.map(|survey| survey.stalled).into()),
    Column::new("oldest", "when the oldest unprocessed row was stored")
        .low_priority()
        .with_cell(|row| row.counts.and_then(|counts| counts.oldest).into()),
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
];

const DEAD_LETTER_COLUMNS: &[Field<StatusCount>] = &[
    STATUS.with_cell(|row| row.status.name().into()),
    Column::new("count", "dead letters")
        .align_right()
        .with_cell(|row| row.count.into()),
    Column::new("oldest", "when the oldest was dead-lettered").with_cell(|row| row.oldest.into()),
    Column::new("newest", "when the newest was dead-lettered").with_cell(|row| row.newest.into()),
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
        "perspective_name",
        "which perspective, for perspective events",
    )
    .with_cell(|row| perspective_name(row).into()),
    Column::new(
        "cause",
        "why the head is not progressing, as in stream-diagnosis",
    )
    .with_cell(|row| row.cause.as_ref().map(WaitCause::name).into()),
    Column::new(
        "stalled",
        "whether the head is stuck until someone intervenes",
    )
    .low_priority()
    .with_cell(|row| row.cause.as_ref().map(WaitCause::is_stalled).into()),
    Column::new("since", "when the head was stored")
        .with_cell(|row| row.lane.position.since.into()),
    Column::new(
        "scheduled_for",
        "when the head can next run; infinity if parked, null if something else holds it up",
    )
    .future_time()
    .low_priority()
    .with_cell(|row| scheduled_for(row).into()),
    Column::new(
        "followers",
        "unprocessed rows behind the head; null if it blocks none",
    )
    .align_right()
    .with_cell(|row| row.lane.follower_count.into()),
    Column::new("oldest_follower_at", "when the oldest of them was stored")
        .low_priority()
        .with_cell(|row| row.lane.oldest_follower_at.into()),
    Column::new("message_id", "the message at the head of the stream")
        .low_priority()
        .with_cell(|row| row.lane.position.head.into()),
];

pub static KIND: ReportKind<ServiceVitals> = ReportKind {
    name: "overview",
    version: 2,
    doc: "The status of one service",
    columns: &[
        Column::service().with_cell(|vitals| vitals.service.clone().into()),
        Column::new(
            "verdict",
            "one sentence saying how many stream heads need attention and how many need no action",
        )
        .with_cell(|vitals| describe_verdict(vitals).into()),
        Column::new(
            "instances_live",
            "instances that the service considers live",
        )
        .with_cell(|vitals| vitals.instance_counts().map(|(live, _)| live).into()),
        Column::new(
            "instances_gone",
            "registered instances that are no longer live",
        )
        .with_cell(|vitals| vitals.instance_counts().map(|(_, gone)| gone).into()),
        Column::new("last_heartbeat_at", "time of the latest instance heartbeat")
            .with_cell(|vitals| vitals.last_heartbeat_at().into()),
        Column::new(
            "blocked_streams",
            "stream heads that block later rows, counted per table and perspective; excludes rows \
             leased by live instances",
        )
        .with_cell(|vitals| vitals.survey().map(|survey| survey.blocked).into()),
        Column::new(
            "stalled_streams",
            "stream heads that are stuck until someone intervenes, whether or not they block other \
             rows",
        )
        .with_cell(|vitals| vitals.survey().map(|survey| survey.stalled).into()),
        Column::nested(
            "needs",
            "problems that need attention, most urgent first, followed by checks with no result",
            &attention::COLUMNS,
        )
        .with_label("Needs attention")
        .with_cell(|vitals| attention::to_rows(&vitals.check_results).into()),
        Column::nested(
            "tables",
            "the work tables; null if they could not be read",
            &WORK_TABLE_COLUMNS,
        )
        .with_cell(|vitals| work_table_rows(vitals).into()),
        Column::nested(
            "dead_letters",
            "dead letters by status; null if the service doesn't keep dead letters",
            &DEAD_LETTER_COLUMNS,
        )
        .with_cell(|vitals| dead_letter_rows(vitals).into()),
        Column::nested(
            "worst_streams",
            "the five streams from `stream blocked` with the oldest heads",
            &STREAM_COLUMNS,
        )
        .with_cell(|vitals| worst_stream_rows(vitals).into()),
        Column::nested(
            "on_hold",
            "dead letters held by operators, the sagas that wait for them, and acknowledged checks",
            &attention::POSTPONED_COLUMNS,
        )
        .with_cell(|vitals| {
            NestedRows::new(
                attention::POSTPONED_COLUMNS,
                attention::list_postponed(vitals),
            )
            .into()
        }),
    ],
    id: "service",
    shape: ReportShape::Record,
    summary: SURVEY_FIELDS,
};
