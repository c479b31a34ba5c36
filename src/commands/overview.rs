//! `whizbang overview`, and `whizbang` alone: what somebody has to see to in a service, what goes on by itself, and where its
//! messages are.

mod outage;
mod screen;

pub(super) use outage::Transient;
pub(super) use screen::screen;

use clap::Args;
use serde_json::json;

use super::check::How;
use super::needs;
use super::stream::blocked::{SURVEY_FIELDS, survey_fields};
use super::vitals::Vitals;
use crate::context::Context;
use crate::domain::backoff::DEFAULT_MAX_ATTEMPTS;
use crate::domain::diagnosis::{Asked, Cause, Survey};
use crate::domain::tables::{WorkTable, table_name};
use crate::domain::work_row::WorkState;
use crate::error::{ExitStatus, Result};
use crate::flags::at_least::at_least;
use crate::store::service::dead_letter_totals::StatusCount;
use crate::store::service::streams::Blocked;
use crate::view::{Cell, Column, Kind, Rows, Shape, Summary};

/// How many of the streams that wait are listed.
const WORST: usize = 5;
/// How many are looked at one by one, so that the messages behind the stuck ones can be counted.
const LOOKED_AT: i64 = 25;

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
    /// Shows each service of the scope: on a screen of its own for people, as a report for programs and where columns are
    /// asked for.
    ///
    /// # Errors
    /// What keeps it from seeing anything at all; output (74).
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        context.console.layout().visible(&KIND)?;
        let how = How {
            streams: LOOKED_AT,
            followers: true,
            deaths_by_hour: true,
            ..How::of(context, self.min_attempts)
        };
        let mut services = Vitals::look(&mut context.store, &how).await?;
        context.adopt_server_clock();
        let status = Vitals::status(&services);
        let mut around: Vec<String> = services
            .iter()
            .filter_map(|service| Some(service.around.as_ref()?.told(&service.service)))
            .flatten()
            .collect();
        let layout = context.console.layout();
        if layout.is_for_people() && !layout.wide && layout.columns.is_none() {
            for service in &mut services {
                service.transient = outage::left(context, service).await;
                // What stands on the screen needs no note.
                let shown = screen::hog(service).and(service.around.as_ref());
                let shown = shown.and_then(|around| around.starved(Some(&service.service)));
                around.retain(|told| Some(told) != shown.as_ref());
            }
            let layout = context.console.layout();
            let database = context.store.target().database.value.as_str();
            let screens: Vec<String> =
                services.iter().map(|service| screen(service, database, layout)).collect();
            context.console.print_styled(&screens.join("\n"))?;
        } else {
            report(context, services)?;
        }
        around.iter().for_each(|told| context.console.note(told));
        Ok(status)
    }
}

fn report(context: &mut Context<'_>, services: Vec<Vitals>) -> Result<()> {
    let gaps: Vec<String> = services
        .iter()
        .filter_map(|service| service.streams.as_ref())
        .flat_map(|it| it.gaps.clone())
        .collect();
    let survey: Survey = services.iter().filter_map(Vitals::survey).sum();
    let summary: Summary = survey_fields(&survey).chain([("not_searched".to_owned(), json!(gaps))]).collect();
    context.emit(&KIND, services.into_iter().map(cells).collect(), &summary)?;
    gaps.iter().for_each(|gap| context.console.note(gap));
    Ok(())
}

fn cells(service: Vitals) -> Vec<Cell> {
    let (live, gone) = service.instances().unzip();
    let around = service.around.as_ref();
    let heartbeat =
        around.and_then(|it| it.instances.iter().map(|instance| instance.last_heartbeat_at).max());
    let survey = service.survey();
    let anybody = around.is_some_and(|around| around.anybody());
    let verdict = survey.map(|survey| survey.sentence(anybody, Asked::All));
    let worst = service.lanes().iter().take(WORST).map(|lane| blocked_stream(lane, service.cause(lane)));
    let worst = service.streams.is_some().then(|| Rows { columns: STREAMS, rows: worst.collect() });
    let tables = service.states.is_some().then(|| {
        let rows = WorkTable::ALL.into_iter().map(|table| work_table(&service, table)).collect();
        Rows { columns: TABLES, rows }
    });
    let dead_letters = service.dead_letters.as_ref().map(|totals| Rows {
        columns: DEAD_LETTERS,
        rows: totals.by_status().into_iter().map(dead_letters).collect(),
    });
    vec![
        service.service.clone().into(),
        verdict.into(),
        live.into(),
        gone.into(),
        heartbeat.into(),
        survey.map(|survey| survey.blocked).into(),
        survey.map(|survey| survey.stalled).into(),
        needs::rows(&service.findings).into(),
        tables.into(),
        dead_letters.into(),
        worst.into(),
    ]
}

fn work_table(service: &Vitals, table: WorkTable) -> Vec<Cell> {
    let states = service.table(table).unwrap_or_default();
    let survey = service.streams.as_ref().and_then(|streams| streams.surveys.get(&table));
    let rows = |state: WorkState| Cell::from(service.rows(table, state));
    // No era has a coalesce group or a blocking rule in every table; null says that there is none.
    let coalescing = if table == WorkTable::Outbox { rows(WorkState::Coalescing) } else { Cell::None };
    let blocked = survey.filter(|_| table != WorkTable::Inbox).map(|survey| survey.blocked);
    vec![
        table.name().into(),
        rows(WorkState::Waiting),
        rows(WorkState::Leased),
        rows(WorkState::Retrying),
        rows(WorkState::Scheduled),
        rows(WorkState::Parked),
        coalescing,
        states.failed.into(),
        service.poison(table).into(),
        blocked.into(),
        survey.map(|survey| survey.stalled).into(),
        states.oldest.into(),
        service.oldest_waiting(table).into(),
    ]
}

fn dead_letters(count: StatusCount) -> Vec<Cell> {
    vec![count.status.to_string().into(), count.count.into(), count.oldest.into(), count.newest.into()]
}

/// Of a head that cannot be read its place is known all the same.
fn blocked_stream(lane: &Blocked, cause: Option<Cause>) -> Vec<Cell> {
    let (since, table, _, perspective, message_id) = lane.place.clone();
    let scheduled_for = lane.head.as_read().and_then(|facts| facts.row.scheduled_for);
    vec![
        lane.stream_id().into(),
        table_name(&table).into(),
        Some(perspective).filter(|name| !name.is_empty()).into(),
        cause.as_ref().map(Cause::name).into(),
        cause.as_ref().map(Cause::stalls).into(),
        since.into(),
        scheduled_for.into(),
        lane.followers.into(),
        lane.oldest_follower_at.into(),
        message_id.into(),
    ]
}

const TABLES: &[Column] = &[
    Column::new("table", "outbox, inbox or perspective"),
    Column::new("waiting", "unprocessed rows that nothing about themselves keeps from being claimed").right(),
    Column::new("leased", "rows that an instance holds").right(),
    Column::new("retrying", "failed rows that wait for their next try").right(),
    Column::new("scheduled", "rows that never failed and wait for their time").right().spare(),
    Column::new("parked", "rows that wait for ever").right(),
    Column::new("coalescing", "outbox rows that wait for the coalesce worker; not stuck").right().spare(),
    Column::new("failed", "rows of any state with the Failed bit").right(),
    Column::new("poison", "rows of any state whose attempts reach --min-attempts").right(),
    Column::new(
        "blocked",
        "heads of streams (one in each table and for each perspective) that block; null for the inbox, where nothing blocks",
    )
    .right(),
    Column::new("stalled", "heads of streams, whether or not they block, that never move by themselves").right(),
    Column::new("oldest", "when the oldest unprocessed row was stored").spare(),
    Column::new("oldest_waiting", "when the oldest waiting row was stored"),
];

const DEAD_LETTERS: &[Column] = &[
    Column::new("status", "pending, recovering, held, recovered or given-up"),
    Column::new("count", "dead letters").right(),
    Column::new("oldest", "when the oldest died"),
    Column::new("newest", "when the newest died"),
];

const STREAMS: &[Column] = &[
    Column::new("stream_id", "the stream; null for a row without one"),
    Column::new("table", "whose rows wait: outbox, inbox or perspective"),
    Column::new("perspective_name", "which perspective, for perspective events"),
    Column::new("cause", "why the head does not move, as in stream-diagnosis"),
    Column::new("stalled", "whether the head never moves by itself").spare(),
    Column::new("since", "when the head was stored"),
    Column::new(
        "scheduled_for",
        "until when the head waits; infinity when parked, null when something else keeps it",
    )
    .ahead()
    .spare(),
    Column::new("followers", "unprocessed rows behind the head; null where it blocks none").right(),
    Column::new("oldest_follower_at", "when the oldest of them was stored").spare(),
    Column::new("message_id", "the head").spare(),
];

/// The report of `overview`.
pub static KIND: Kind = Kind {
    name: "overview",
    version: 1,
    doc: "Where one service stands",
    columns: &[
        Column::service(),
        Column::new(
            "verdict",
            "how many heads of streams need somebody and how many go on by themselves, in one sentence",
        ),
        Column::new("instances_live", "instances that are alive, as the service itself judges"),
        Column::new("instances_gone", "registered instances that are not"),
        Column::new("last_heartbeat_at", "when an instance was last heard of"),
        Column::new(
            "blocked_streams",
            "heads of streams (one in each table and for each perspective) that block; leases of live instances do not count",
        ),
        Column::new(
            "stalled_streams",
            "heads of streams, whether or not they block, that never move by themselves",
        ),
        Column::nested(
            "needs",
            "what somebody has to see to, the most urgent first, and what could not be found out",
            needs::COLUMNS,
        ),
        Column::nested("tables", "the work tables; null where they could not be read", TABLES),
        Column::nested(
            "dead_letters",
            "dead letters by status; null where the service keeps none",
            DEAD_LETTERS,
        ),
        Column::nested(
            "worst_streams",
            "the five streams of `stream blocked` whose head was stored first",
            STREAMS,
        ),
    ],
    id: "service",
    shape: Shape::Record,
    summary: SURVEY_FIELDS,
};
