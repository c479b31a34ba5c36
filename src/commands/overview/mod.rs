//! `whizbang overview`, the default command: what needs attention, what resolves by itself, and where the messages are.

mod screen;

pub(super) use screen::screen;

use clap::Args;
use serde_json::json;

use super::needs;
use super::stream::blocked::{SURVEY_FIELDS, survey_fields};
use super::vitals::{DiagnosedLane, Vitals};
use crate::checks::CheckOptions;
use crate::context::Context;
use crate::domain::backoff::DEFAULT_MAX_ATTEMPTS;
use crate::domain::diagnosis::{Cause, Circumstances, Survey, SurveyScope};
use crate::domain::tables::{WorkTable, table_name};
use crate::domain::work_row::WorkState;
use crate::error::{ExitStatus, Result};
use crate::flags::at_least::at_least;
use crate::store::service::dead_letter_totals::StatusCount;
use crate::store::service::overview::WorkCounts;
use crate::view::{Column, Field, Kind, Rows, Shape, Summary};

/// How many blocked streams are listed.
const WORST: usize = 5;
/// How many blocked streams are fetched, so that the followers of the stuck ones can be counted.
const FETCHED_STREAMS: i64 = 25;

#[derive(Args, Clone, Copy, Debug)]
pub struct Overview {
    /// From how many attempts on a message counts as one that fails again and again
    #[arg(long, value_name = "N", default_value_t = DEFAULT_MAX_ATTEMPTS, value_parser = at_least(0_i32))]
    min_attempts: i32,
}

impl Default for Overview {
    fn default() -> Self {
        Self { min_attempts: DEFAULT_MAX_ATTEMPTS }
    }
}

impl Overview {
    /// Shows a screen for each service in scope, or a report for machine formats, `--wide` and `--columns`.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        context.console.layout().shown(&KIND)?;
        let options = CheckOptions {
            streams: FETCHED_STREAMS,
            followers: true,
            deaths_by_hour: true,
            ..CheckOptions::of(context, self.min_attempts)
        };
        let services = Vitals::fetch(&mut context.store, &options).await?;
        context.adopt_server_clock();
        let status = Vitals::status(&services);
        let mut notes: Vec<String> = services
            .iter()
            .filter_map(|service| Some(service.circumstances.as_ref()?.service_notes(&service.service)))
            .flatten()
            .collect();
        let layout = context.console.layout();
        if layout.is_for_people() && !layout.wide && layout.columns.is_none() {
            for service in &services {
                // Don't repeat in a note what the screen already says.
                let shown = screen::starving_row(service).and(service.circumstances.as_ref());
                let shown = shown.and_then(|circumstances| circumstances.starved(Some(&service.service)));
                notes.retain(|note| Some(note) != shown.as_ref());
            }
            let database = context.store.target().database.value.as_str();
            let draw = if context.fleet_member().is_some() { screen::brief } else { screen };
            let screens: Vec<String> =
                services.iter().map(|service| draw(service, database, layout)).collect();
            context.console.print_styled(&screens.join("\n"))?;
        } else {
            report(context, &services)?;
        }
        notes.iter().for_each(|note| context.console.note(note));
        Ok(status)
    }
}

fn report(context: &mut Context<'_>, services: &[Vitals]) -> Result<()> {
    let gaps: Vec<String> = services
        .iter()
        .filter_map(|service| service.streams.as_ref())
        .flat_map(|it| it.gaps.clone())
        .collect();
    let survey: Survey = services.iter().filter_map(Vitals::survey).sum();
    let summary: Summary = survey_fields(&survey).chain([("not_searched".to_owned(), json!(gaps))]).collect();
    context.emit(&KIND, services, &summary)?;
    gaps.iter().for_each(|gap| context.console.note(gap));
    Ok(())
}

fn verdict(service: &Vitals) -> Option<String> {
    let circumstances = service.instances().and(service.circumstances.as_ref());
    let standstill = circumstances.map_or(Some("the instances are unknown"), Circumstances::standstill);
    Some(service.survey()?.sentence(standstill, SurveyScope::All))
}

fn tables(service: &Vitals) -> Option<Rows> {
    let row = |table: WorkTable| TableRow {
        table,
        counts: service.table(table),
        survey: service.streams.as_ref().and_then(|streams| streams.surveys.get(&table)).copied(),
    };
    service.states.is_some().then(|| Rows::of(TABLES, WorkTable::ALL.map(row)))
}

fn dead_letters(service: &Vitals) -> Option<Rows> {
    Some(Rows::of(DEAD_LETTERS, service.dead_letters.as_ref()?.by_status()))
}

fn worst_streams(service: &Vitals) -> Option<Rows> {
    service.streams.is_some().then(|| Rows::of(STREAMS, service.diagnosed_lanes().take(WORST)))
}

struct TableRow {
    table: WorkTable,
    counts: Option<WorkCounts>,
    survey: Option<Survey>,
}

impl TableRow {
    fn count(&self, state: WorkState) -> Option<i64> {
        Some(self.counts?.rows(state))
    }
}

// Only the outbox groups messages, and nothing blocks in the inbox. A column is null where it does not apply.
const TABLES: &[Field<TableRow>] = &[
    Column::new("table", "outbox, inbox or perspective")
        .shows(|row| row.table.name().into()),
    Column::new("waiting", "unprocessed rows that nothing about themselves keeps from being claimed").right()
        .shows(|row| row.count(WorkState::Waiting).into()),
    Column::new("leased", "rows that an instance holds").right()
        .shows(|row| row.count(WorkState::Leased).into()),
    Column::new("retrying", "failed rows that wait for their next try").right()
        .shows(|row| row.count(WorkState::Retrying).into()),
    Column::new("scheduled", "rows that never failed and wait for their time").right().spare()
        .shows(|row| row.count(WorkState::Scheduled).into()),
    Column::new("parked", "rows that wait for ever").right()
        .shows(|row| row.count(WorkState::Parked).into()),
    Column::new("coalescing", "outbox rows that wait for the coalesce worker; not stuck").right().spare()
        .shows(|row| row.count(WorkState::Coalescing).filter(|_| row.table == WorkTable::Outbox).into()),
    Column::new("failed", "rows of any state with the Failed bit").right()
        .shows(|row| row.counts.unwrap_or_default().failed.into()),
    Column::new("poison", "rows of any state whose attempts reach --min-attempts").right()
        .shows(|row| row.counts.map(|counts| counts.poison).into()),
    Column::new(
        "blocked",
        "heads of streams (one in each table and for each perspective) that block; null for the inbox, where nothing blocks",
    )
    .right()
    .shows(|row| row.survey.filter(|_| row.table != WorkTable::Inbox).map(|survey| survey.blocked).into()),
    Column::new("stalled", "heads of streams, whether or not they block, that never move by themselves").right()
        .shows(|row| row.survey.map(|survey| survey.stalled).into()),
    Column::new("oldest", "when the oldest unprocessed row was stored").spare()
        .shows(|row| row.counts.and_then(|counts| counts.oldest).into()),
    Column::new("oldest_waiting", "when the oldest waiting row was stored")
        .shows(|row| row.counts.and_then(|counts| counts.oldest_waiting).into()),
];

const DEAD_LETTERS: &[Field<StatusCount>] = &[
    Column::new("status", "pending, recovering, held, recovered or given-up")
        .shows(|row| row.status.to_string().into()),
    Column::new("count", "dead letters").right().shows(|row| row.count.into()),
    Column::new("oldest", "when the oldest died").shows(|row| row.oldest.into()),
    Column::new("newest", "when the newest died").shows(|row| row.newest.into()),
];

const STREAMS: &[Field<DiagnosedLane>] = &[
    Column::new("stream_id", "the stream; null for a row without one")
        .shows(|row| row.lane.stream_id().into()),
    Column::new("table", "whose rows wait: outbox, inbox or perspective")
        .shows(|row| table_name(&row.lane.place.table).into()),
    Column::new("perspective_name", "which perspective, for perspective events")
        .shows(|row| Some(row.lane.place.perspective.as_str()).filter(|name| !name.is_empty()).into()),
    Column::new("cause", "why the head does not move, as in stream-diagnosis")
        .shows(|row| row.cause.as_ref().map(Cause::name).into()),
    Column::new("stalled", "whether the head never moves by itself")
        .spare()
        .shows(|row| row.cause.as_ref().map(Cause::stalls).into()),
    Column::new("since", "when the head was stored").shows(|row| row.lane.place.since.into()),
    Column::new(
        "scheduled_for",
        "until when the head waits; infinity when parked, null when something else keeps it",
    )
    .ahead()
    .spare()
    .shows(|row| row.lane.head.as_read().and_then(|head| head.row.scheduled_for).into()),
    Column::new("followers", "unprocessed rows behind the head; null where it blocks none")
        .right()
        .shows(|row| row.lane.followers.into()),
    Column::new("oldest_follower_at", "when the oldest of them was stored")
        .spare()
        .shows(|row| row.lane.oldest_follower_at.into()),
    Column::new("message_id", "the head").spare().shows(|row| row.lane.place.head.into()),
];

pub static KIND: Kind<Vitals> = Kind {
    name: "overview",
    version: 1,
    doc: "Where one service stands",
    columns: &[
        Column::service()
            .shows(|vitals| vitals.service.clone().into()),
        Column::new(
            "verdict",
            "how many heads of streams need somebody and how many go on by themselves, in one sentence",
        )
        .shows(|vitals| verdict(vitals).into()),
        Column::new("instances_live", "instances that are alive, as the service itself judges")
            .shows(|vitals| vitals.instances().map(|(live, _)| live).into()),
        Column::new("instances_gone", "registered instances that are not")
            .shows(|vitals| vitals.instances().map(|(_, gone)| gone).into()),
        Column::new("last_heartbeat_at", "when an instance was last heard of")
            .shows(|vitals| vitals.last_heartbeat().into()),
        Column::new(
            "blocked_streams",
            "heads of streams (one in each table and for each perspective) that block; leases of live instances do not count",
        )
        .shows(|vitals| vitals.survey().map(|survey| survey.blocked).into()),
        Column::new(
            "stalled_streams",
            "heads of streams, whether or not they block, that never move by themselves",
        )
        .shows(|vitals| vitals.survey().map(|survey| survey.stalled).into()),
        Column::nested(
            "needs",
            "what somebody has to see to, the most urgent first, and what could not be found out",
            &needs::COLUMNS,
        )
        .shows(|vitals| needs::rows(&vitals.findings).into()),
        Column::nested("tables", "the work tables; null where they could not be read", &TABLES)
            .shows(|vitals| tables(vitals).into()),
        Column::nested(
            "dead_letters",
            "dead letters by status; null where the service keeps none",
            &DEAD_LETTERS,
        )
        .shows(|vitals| dead_letters(vitals).into()),
        Column::nested(
            "worst_streams",
            "the five streams of `stream blocked` whose head was stored first",
            &STREAMS,
        )
        .shows(|vitals| worst_streams(vitals).into()),
    ],
    id: "service",
    shape: Shape::Record,
    summary: SURVEY_FIELDS,
};
