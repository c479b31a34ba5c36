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
use crate::output::format::{
    Column, Field, Format, NestedRows, ReportKind, ReportShape, Summary, fields,
};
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
const WORK_TABLE_COLUMNS: &[Field<OverviewTableRow>] = &fields!(|row| {
    /// outbox, inbox or perspective
    table: row.table.name(),
    /// unprocessed rows that are claimable, based on row state alone
    waiting: row.count(WorkState::Waiting),
    /// rows leased by an instance
    leased: row.count(WorkState::Leased),
    /// failed rows waiting for a retry
    retrying: row.count(WorkState::Retrying),
    /// rows scheduled for later that have never failed
    [low_priority] scheduled: row.count(WorkState::Scheduled),
    /// rows parked indefinitely
    parked: row.count(WorkState::Parked),
    /// outbox rows waiting for the coalesce worker; these are not stuck
    [low_priority] coalescing: row.coalescing(),
    /// rows in any state with the Failed bit set
    failed: row.counts.unwrap_or_default().failed,
    /// rows in any state that have reached --min-attempts
    poison: row.counts.map(|counts| counts.poison),
    /// stream heads that block later rows, counted per table and perspective; null for the inbox
    /// unless an event blocks there
    blocked: row.blocked(),
    /// stream heads that are stuck until someone intervenes, whether or not they block other rows
    stalled: row.survey.map(|survey| survey.stalled),
    /// when the oldest unprocessed row was stored
    [low_priority] oldest: row.counts.and_then(|counts| counts.oldest),
    /// when the oldest waiting row was stored, apart from idle work that is not late yet
    oldest_waiting: row.counts.and_then(|counts| counts.oldest_waiting),
    /// when the oldest due row became due, whether or not it is leased
    [wide_only] oldest_due: row.counts.and_then(|counts| counts.oldest_due()),
});

const DEAD_LETTER_COLUMNS: &[Field<StatusCount>] = &fields!(|row| {
    STATUS: row.status.name(),
    /// dead letters
    count,
    /// when the oldest was dead-lettered
    oldest,
    /// when the newest was dead-lettered
    newest,
});

const STREAM_COLUMNS: &[Field<DiagnosedLane>] = &fields!(|row| {
    /// the stream; null if the row has none
    stream_id: row.lane.stream_id(),
    /// the work table: outbox, inbox or perspective
    table: Recorded::decode(&row.lane.position.table).short_name(),
    /// which perspective, for perspective events
    perspective_name: perspective_name(row),
    /// why the head is not progressing, as in stream-diagnosis
    cause: row.cause.as_ref().map(WaitCause::name),
    /// whether the head is stuck until someone intervenes
    [low_priority] stalled: row.cause.as_ref().map(WaitCause::is_stalled),
    /// when the head was stored
    since: row.lane.position.since,
    /// when the head can next run; infinity if parked, null if something else holds it up
    [future_time, low_priority] scheduled_for: scheduled_for(row),
    /// unprocessed rows behind the head; null if it blocks none
    followers: row.lane.follower_count,
    /// when the oldest of them was stored
    [low_priority] oldest_follower_at: row.lane.oldest_follower_at,
    /// the message at the head of the stream
    [low_priority] message_id: row.lane.position.head,
});

pub static KIND: ReportKind<ServiceVitals> = ReportKind {
    name: "overview",
    version: 2,
    doc: "The status of one service",
    columns: &fields!(|vitals| {
        Column::SERVICE: vitals.service,
        /// one sentence saying how many stream heads need attention and how many need no action
        verdict: describe_verdict(vitals),
        /// instances that the service considers live
        instances_live: vitals.instance_counts().map(|(live, _)| live),
        /// registered instances that are no longer live
        instances_gone: vitals.instance_counts().map(|(_, gone)| gone),
        /// time of the latest instance heartbeat
        last_heartbeat_at: vitals.last_heartbeat_at(),
        /// stream heads that block later rows, counted per table and perspective; excludes rows
        /// leased by live instances
        blocked_streams: vitals.survey().map(|survey| survey.blocked),
        /// stream heads that are stuck until someone intervenes, whether or not they block other
        /// rows
        stalled_streams: vitals.survey().map(|survey| survey.stalled),
        /// problems that need attention, most urgent first, followed by checks with no result
        [rows_of(&attention::COLUMNS), with_label("Needs attention")]
        needs: attention::to_rows(&vitals.check_results),
        /// the work tables; null if they could not be read
        [rows_of(&WORK_TABLE_COLUMNS)] tables: work_table_rows(vitals),
        /// dead letters by status; null if the service doesn't keep dead letters
        [rows_of(&DEAD_LETTER_COLUMNS)] dead_letters: dead_letter_rows(vitals),
        /// the five streams from `stream blocked` with the oldest heads
        [rows_of(&STREAM_COLUMNS)] worst_streams: worst_stream_rows(vitals),
        /// dead letters held by operators, the sagas that wait for them, and acknowledged checks
        [rows_of(&attention::POSTPONED_COLUMNS)]
        on_hold: NestedRows::new(attention::POSTPONED_COLUMNS, attention::list_postponed(vitals)),
    }),
    id: "service",
    shape: ReportShape::Record,
    summary: SURVEY_FIELDS,
};
