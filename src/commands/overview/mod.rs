//! `whizbang overview`, the default command: what needs attention, what resolves by itself, and
//! where the messages are.

mod screen;

pub(super) use screen::{live_instances, table};

use clap::Args;
use serde_json::json;

use super::stream::blocked::{SURVEY_FIELDS, survey_fields};
use crate::base::instant::Instant;
use crate::domain::backoff::DEFAULT_MAX_ATTEMPTS;
use crate::domain::diagnosis::{LaneSurvey, SurveyScope, WaitCause};
use crate::domain::tables::{WorkTable, table_name};
use crate::domain::work_row::WorkState;
use crate::error::{ExitStatus, Result};
use crate::flags::at_least::at_least;
use crate::health::vitals::{DiagnosedLane, ServiceVitals};
use crate::health::{CheckOptions, attention};
use crate::output::format::{Column, Field, Format, NestedRows, ReportKind, ReportShape, Summary};
use crate::session::context::Context;
use crate::store::service::dead_letters::totals::StatusCount;
use crate::store::service::work_rows::overview::WorkCounts;

/// How many blocked streams are listed.
const MAX_WORST_STREAMS: usize = 5;

#[derive(Args, Clone, Copy, Debug)]
pub struct OverviewArgs {
    /// Number of attempts at which a message counts as repeatedly failing
    #[arg(
        long,
        value_name = "N",
        default_value_t = DEFAULT_MAX_ATTEMPTS,
        value_parser = at_least(0_i32)
    )]
    min_attempts: i32,
}

impl Default for OverviewArgs {
    fn default() -> Self {
        Self {
            min_attempts: DEFAULT_MAX_ATTEMPTS,
        }
    }
}

impl OverviewArgs {
    /// Shows a screen for each service in scope, or a report for machine formats, `--wide` and
    /// `--columns`.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        context.console.layout().select_columns(&KIND)?;
        let options = CheckOptions {
            dead_letters_by_hour: true,
            ..ServiceVitals::options(context, self.min_attempts)
        };
        let services = ServiceVitals::fetch(&mut context.store, &options).await?;
        context.adopt_server_clock();

        let mut notes = Vec::new();
        for service in &services {
            if let Some(circumstances) = &service.circumstances {
                notes.extend(circumstances.service_notes(&service.service));
            }
        }

        let layout = context.console.layout();
        if layout.is_for_people() && !layout.wide && layout.columns.is_none() {
            // Don't repeat in a note what the screen already says.
            for on_screen in services.iter().filter_map(starvation_note) {
                notes.retain(|note| *note != on_screen);
            }
            print_screens(context, &services)?;
        } else {
            report(context, &services)?;
        }

        for note in &notes {
            context.console.note(note);
        }
        Ok(ServiceVitals::status(&services))
    }
}

/// The note about a starved inbox, if the screen reports that problem too.
fn starvation_note(service: &ServiceVitals) -> Option<String> {
    screen::starving_row(service)?;
    service
        .circumstances
        .as_ref()?
        .starved_inbox_note(Some(&service.service))
}

fn print_screens(context: &mut Context<'_>, services: &[ServiceVitals]) -> Result<()> {
    let database = context.store.target().database.value.as_str();
    let draw = if context.fleet_member().is_some() {
        screen::brief
    } else {
        screen::screen
    };
    let screens: Vec<String> = services
        .iter()
        .map(|service| draw(service, database, context.console.layout()))
        .collect();
    context.console.print_styled(&screens.join("\n"))
}

fn report(context: &mut Context<'_>, services: &[ServiceVitals]) -> Result<()> {
    let layout = context.console.layout_mut();
    if layout.format == Format::Markdown && !layout.wide && layout.columns.is_none() {
        // A ticket should open with the problems, as the screen does.
        let columns = ["service", "needs", "on_hold", "tables", "dead_letters"];
        layout.columns = Some(columns.map(str::to_owned).into());
    }

    let gaps: Vec<String> = services
        .iter()
        .filter_map(|service| service.streams.as_ref())
        .flat_map(|streams| streams.gaps.clone())
        .collect();
    let survey: LaneSurvey = services.iter().filter_map(ServiceVitals::survey).sum();
    let summary: Summary = survey_fields(&survey)
        .chain([("not_searched".to_owned(), json!(gaps))])
        .collect();
    context.emit(&KIND, services, &summary)?;

    for gap in &gaps {
        context.console.note(gap);
    }
    Ok(())
}

fn verdict(service: &ServiceVitals) -> Option<String> {
    let standstill = match &service.circumstances {
        Some(circumstances) if service.instances().is_some() => circumstances.standstill(),
        _ => Some("the instances are unknown"),
    };
    Some(service.survey()?.sentence(standstill, SurveyScope::All))
}

fn tables(service: &ServiceVitals) -> Option<NestedRows> {
    let row = |table: WorkTable| OverviewTableRow {
        table,
        counts: service.table(table),
        survey: service
            .streams
            .as_ref()
            .and_then(|streams| streams.surveys.get(&table))
            .copied(),
    };

    service
        .states
        .is_some()
        .then(|| NestedRows::new(TABLES, WorkTable::ALL.map(row)))
}

fn dead_letters(service: &ServiceVitals) -> Option<NestedRows> {
    Some(NestedRows::new(
        DEAD_LETTERS,
        service.dead_letters.as_ref()?.by_status(),
    ))
}

fn worst_streams(service: &ServiceVitals) -> Option<NestedRows> {
    service
        .streams
        .is_some()
        .then(|| NestedRows::new(STREAMS, service.diagnosed_lanes().take(MAX_WORST_STREAMS)))
}

struct OverviewTableRow {
    table: WorkTable,
    counts: Option<WorkCounts>,
    survey: Option<LaneSurvey>,
}

impl OverviewTableRow {
    fn count(&self, state: WorkState) -> Option<i64> {
        Some(self.counts?.rows(state))
    }

    /// Only the outbox groups messages.
    fn coalescing(&self) -> Option<i64> {
        match self.table {
            WorkTable::Outbox => self.count(WorkState::Coalescing),
            _ => None,
        }
    }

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
const TABLES: &[Field<OverviewTableRow>] = &[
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
    Column::new("oldest_waiting", "when the oldest waiting row was stored")
        .with_cell(|row| row.counts.and_then(|counts| counts.oldest_waiting).into()),
];

const DEAD_LETTERS: &[Field<StatusCount>] = &[
    Column::new("status", "pending, recovering, held, recovered or given-up")
        .with_cell(|row| row.status.to_string().into()),
    Column::new("count", "dead letters")
        .align_right()
        .with_cell(|row| row.count.into()),
    Column::new("oldest", "when the oldest was dead-lettered").with_cell(|row| row.oldest.into()),
    Column::new("newest", "when the newest was dead-lettered").with_cell(|row| row.newest.into()),
];

const STREAMS: &[Field<DiagnosedLane>] = &[
    Column::new("stream_id", "the stream; null if the row has none")
        .with_cell(|row| row.lane.stream_id().into()),
    Column::new("table", "the work table: outbox, inbox or perspective")
        .with_cell(|row| table_name(&row.lane.position.table).into()),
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
    .with_cell(|row| row.cause.as_ref().map(WaitCause::stalls).into()),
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
    .with_cell(|row| row.lane.followers.into()),
    Column::new("oldest_follower_at", "when the oldest of them was stored")
        .low_priority()
        .with_cell(|row| row.lane.oldest_follower_at.into()),
    Column::new("message_id", "the message at the head of the stream")
        .low_priority()
        .with_cell(|row| row.lane.position.head.into()),
];

pub static KIND: ReportKind<ServiceVitals> = ReportKind {
    name: "overview",
    version: 1,
    doc: "The status of one service",
    columns: &[
        Column::service().with_cell(|vitals| vitals.service.clone().into()),
        Column::new(
            "verdict",
            "one sentence saying how many stream heads need attention and how many need no action",
        )
        .with_cell(|vitals| verdict(vitals).into()),
        Column::new(
            "instances_live",
            "instances that the service considers live",
        )
        .with_cell(|vitals| vitals.instances().map(|(live, _)| live).into()),
        Column::new(
            "instances_gone",
            "registered instances that are no longer live",
        )
        .with_cell(|vitals| vitals.instances().map(|(_, gone)| gone).into()),
        Column::new("last_heartbeat_at", "time of the latest instance heartbeat")
            .with_cell(|vitals| vitals.last_heartbeat().into()),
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
        .with_cell(|vitals| attention::rows(&vitals.findings).into()),
        Column::nested(
            "tables",
            "the work tables; null if they could not be read",
            &TABLES,
        )
        .with_cell(|vitals| tables(vitals).into()),
        Column::nested(
            "dead_letters",
            "dead letters by status; null if the service doesn't keep dead letters",
            &DEAD_LETTERS,
        )
        .with_cell(|vitals| dead_letters(vitals).into()),
        Column::nested(
            "worst_streams",
            "the five streams from `stream blocked` with the oldest heads",
            &STREAMS,
        )
        .with_cell(|vitals| worst_streams(vitals).into()),
        Column::nested(
            "on_hold",
            "dead letters held by operators, and acknowledged checks",
            &attention::POSTPONED,
        )
        .with_cell(|vitals| {
            NestedRows::new(attention::POSTPONED, attention::postponed(vitals)).into()
        }),
    ],
    id: "service",
    shape: ReportShape::Record,
    summary: SURVEY_FIELDS,
};
