//! `whizbang stream blocked ID`: the head of a stream, why it does not move, what waits behind it, what would help.

use std::time::Duration;

use serde_json::json;
use uuid::Uuid;

use crate::commands::judgements::{judged_rows, verdict_cells};
use crate::commands::other_ids;
use crate::context::Context;
use crate::domain::diagnosis::{Cause, Diagnosed, Remedy, RowFacts, Standing, diagnose};
use crate::domain::filter::MessageFilter;
use crate::domain::judgement::{Judgement, Verdict};
use crate::domain::printed::command;
use crate::domain::tables::WorkTable;
use crate::domain::tools::text::first_line;
use crate::domain::work_row::WorkRow;
use crate::error::{ExitStatus, Result};
use crate::flags::filters::judge_for;
use crate::flags::ids::status_of_shown;
use crate::settings::Settings;
use crate::store::ReadTx;
use crate::store::service::streams::{self, Examined, Resolved, Search, Subject};
use crate::view::{Brief, Cell, Column, Kind, Rows, Shape, Summary};

/// Default time limit of a search that no index serves.
const SCAN_LIMIT: Duration = Duration::from_secs(2);

/// Which orders of rows of the stream are asked for; empty means any.
pub struct Wanted {
    /// Of these tables.
    pub tables: Vec<WorkTable>,
    /// Whose row the state is about has one of these verdicts.
    pub verdicts: Vec<Verdict>,
}

/// Explains the stream that `id` leads to, in each service of the scope that knows it.
///
/// # Errors
/// What the database runs into.
pub async fn run(
    context: &mut Context<'_>,
    id: Uuid,
    scan_limit: Option<Duration>,
    wanted: &Wanted,
) -> Result<ExitStatus> {
    let search = Search {
        scan_limit: scan_limit.unwrap_or(SCAN_LIMIT).min(context.store.limits().statement),
        asked: scan_limit.is_some(),
    };
    let layout = context.console.layout();
    let judges = layout.shows(&KIND, "error_verdict")? || layout.shows(&KIND, "error_rule")?;
    let judging = MessageFilter {
        verdicts: wanted.verdicts.clone(),
        judge: judge_for(&wanted.verdicts, &context.settings)?,
        ..MessageFilter::default()
    };
    // The verdict decides which remedy comes first.
    let judges = judges || layout.shows(&KIND, "remedies")? || judging.is_judged();
    let tables = &wanted.tables;
    let found =
        context.store.read_each(async |tx| look(tx, id, search, tables, (&judging, judges)).await).await?;
    let mut rows: Vec<Vec<Cell>> = Vec::new();
    let mut summary = Summary::new();
    let mut dead_letters = 0;
    let mut gaps = Vec::new();
    let mut known = false;
    let mut waits = false;
    let for_people = context.console.layout().is_for_people();
    for Found { service, resolved, mut lanes, gaps: not_searched, known: leads_somewhere } in found {
        tell_what_it_is(context, id, &resolved);
        dead_letters += resolved.dead_letters;
        let stream = match resolved.subject(id) {
            Subject::Stream(stream) => Some(stream),
            Subject::Message(_) => None,
        };
        known |= leads_somewhere;
        gaps.extend(not_searched);
        lanes.sort_by(|(a, _), (b, _)| (a.standing, &a.lane).cmp(&(b.standing, &b.lane)));
        let is_asked = |lane: &Diagnosed| lane.asked.is_some() || is_about(lane, id);
        // Who asked for a message need not read how all the rest of its stream goes on.
        if for_people && lanes.iter().any(|(lane, _)| is_asked(lane)) {
            lanes.retain(|(lane, _)| {
                is_asked(lane) || matches!(lane.standing, Standing::Blocked | Standing::Stalled)
            });
        }
        waits |= lanes.iter().any(|(lane, _)| is_asked(lane));
        rows.extend(lanes.into_iter().map(|(lane, judgement)| cells(lane, judgement, stream, &service)));
    }
    summary.insert("dead_letters".to_owned(), json!(dead_letters));
    summary.insert("not_searched".to_owned(), json!(gaps));
    for gap in &gaps {
        context.console.warn(gap);
    }
    if !known {
        // Not the same as a stream that is free: a mistyped id must not sound like good news.
        let status = context.emit(&KIND, rows, &summary)?;
        let instead = other_ids::instead(context, id).await?;
        context.console.warn(&instead);
        return Ok(status_of_shown(status, false, true));
    }
    if rows.is_empty() {
        let asked: Vec<&str> = wanted.tables.iter().map(|table| table.name()).collect();
        context.console.note(&match asked.as_slice() {
            [] => format!("the stream of {id} is not stuck: no message waits in it"),
            tables => format!("no {} message waits in the stream of {id}", tables.join(" or ")),
        });
    }
    let status = context.emit(&KIND, rows, &summary)?;
    if waits {
        context.next_step("all of it, for a ticket", &command!("message report {id}"));
    }
    if dead_letters > 0 {
        let letters = if dead_letters == 1 {
            "1 dead letter".to_owned()
        } else {
            format!("{dead_letters} dead letters")
        };
        context.console.note(&format!(
            "{letters} of the stream did not run, and the others run past them: {} shows them in their order",
            command!("stream show {id}")
        ));
    }
    Ok(status)
}

/// Examines the stream in one service. `judging`: the filter by verdict, and whether anybody needs the verdicts.
async fn look(
    tx: &mut ReadTx<'_>,
    id: Uuid,
    search: Search,
    tables: &[WorkTable],
    (judging, judges): (&MessageFilter, bool),
) -> Result<Found> {
    let service = tx.capabilities().service.clone();
    let Examined { resolved, circumstances, lanes, gaps } = streams::examine(tx, id, search).await?;
    let known = resolved.leads_somewhere() || !lanes.is_empty() || !gaps.is_empty();
    let of_tables = lanes.into_iter().filter(|facts| tables.is_empty() || tables.contains(&facts.lane.table));
    let lanes = of_tables.map(|facts| diagnose(facts, &circumstances, Some(&service))).collect();
    let lanes = judged(tx, judging, judges, lanes).await?;
    Ok(Found { service, resolved, lanes, gaps, known })
}

/// Why messages of a stream wait in this table, and what would free them, a line each; nothing where none is in the way. A
/// message that is named by its own id is explained also where it holds up no other.
///
/// # Errors
/// What the database runs into.
pub async fn advice(
    tx: &mut ReadTx<'_>,
    id: Uuid,
    table: WorkTable,
    settings: &Settings,
) -> Result<Vec<String>> {
    let judging = MessageFilter { judge: judge_for(&[], settings)?, ..MessageFilter::default() };
    let search = Search { scan_limit: SCAN_LIMIT, asked: false };
    let found = look(tx, id, search, &[table], (&judging, true)).await?;
    let in_the_way = |lane: &Diagnosed| matches!(lane.standing, Standing::Blocked | Standing::Stalled);
    let lanes =
        found.lanes.iter().map(|(lane, _)| lane).filter(|lane| in_the_way(lane) || is_about(lane, id));
    Ok(lanes
        .flat_map(|lane| {
            let remedies = useful(lane).into_iter();
            let cures = remedies.filter_map(|remedy| Some((remedy, remedy.command.clone()?)));
            let cures =
                cures.flat_map(|(remedy, command)| [format!("{}: {}", remedy.name, remedy.effect), command]);
            [Some(lane.verdict.clone()), lane.why.clone()].into_iter().flatten().chain(cures)
        })
        .collect())
}

/// Whether what is said of a lane is about this message.
fn is_about(lane: &Diagnosed, id: Uuid) -> bool {
    lane.subject.as_ref().is_some_and(|(facts, _)| facts.row.message_id == id)
}

/// What one service knows of the stream.
struct Found {
    service: String,
    resolved: Resolved,
    lanes: Vec<(Diagnosed, Option<Judgement>)>,
    gaps: Vec<String>,
    known: bool,
}

/// Judges the error of the row that the state of each lane is about; without those that have another verdict than is
/// asked for.
async fn judged(
    tx: &mut ReadTx<'_>,
    filter: &MessageFilter,
    judges: bool,
    lanes: Vec<Diagnosed>,
) -> Result<Vec<(Diagnosed, Option<Judgement>)>> {
    let subject = |lane: &Diagnosed| lane.subject.as_ref().map(|(facts, _)| facts.row.clone());
    let rows: Vec<Option<WorkRow>> = lanes.iter().map(subject).collect();
    let known: Vec<&WorkRow> = rows.iter().flatten().collect();
    let mut judged = judged_rows(tx, filter, judges, &known).await?.into_iter();
    let judgements = rows.iter().map(|row| row.as_ref().and_then(|_| judged.next()?.judgement));
    let advised = lanes.into_iter().zip(judgements).map(|(mut lane, judgement)| {
        lane.advise(judgement.as_ref().map(|found| found.verdict));
        (lane, judgement)
    });
    let lanes: Vec<(Diagnosed, Option<Judgement>)> = advised.collect();
    let passes =
        |judgement: &Option<Judgement>| filter.admits_verdict(judgement.as_ref().map(|found| found.verdict));
    Ok(lanes.into_iter().filter(|(_, judgement)| passes(judgement)).collect())
}

/// Says which stream an id that is not a stream's led to.
fn tell_what_it_is(context: &mut Context<'_>, id: Uuid, resolved: &Resolved) {
    if resolved.is_stream {
        return;
    }
    let Some(source) = &resolved.source_table else { return };
    let what = match (resolved.dead_letter_id, source.as_str()) {
        (Some(dead), _) if dead == id => "a dead letter".to_owned(),
        (Some(_), _) => "a message that is a dead letter".to_owned(),
        (None, "wh_event_store") => "an event".to_owned(),
        (None, source) => match WorkTable::from_wh_name(source) {
            Some(WorkTable::Perspective) => "an event that a projection waits for".to_owned(),
            Some(table) => format!("a message in the {}", table.name()),
            None => format!("a row of {source}"),
        },
    };
    let stream = match resolved.stream_id {
        Some(stream) => format!("of stream {stream}"),
        None => "without a stream: it waits for no other, and none waits for it".to_owned(),
    };
    context.console.note(&format!("{id} is {what} {stream}"));
}

/// The remedies that are worth a line. Where others do not wait for the message, and it does not fail, these are the ones that bring
/// it forward.
fn useful(lane: &Diagnosed) -> Vec<&Remedy> {
    let fails = lane.subject.as_ref().is_some_and(|(facts, _)| facts.row.status.is_failed());
    let calm = matches!(lane.standing, Standing::Waiting | Standing::Moving) && !fails;
    let is_useful = |remedy: &&Remedy| match calm {
        true => remedy.hastens(),
        false => remedy.does_something() || lane.remedies.len() == 1,
    };
    lane.remedies.iter().filter(is_useful).collect()
}

fn cells(lane: Diagnosed, judgement: Option<Judgement>, stream: Option<Uuid>, service: &str) -> Vec<Cell> {
    let (verdict, rule) = verdict_cells(judgement);
    let (followers, exact) = lane.followers();
    let followers =
        if lane.blocks { (Cell::Int(followers), Cell::Flag(exact)) } else { (Cell::None, Cell::None) };
    let further = lane.further.iter().map(further).collect();
    let useful = useful(&lane);
    let choices =
        useful.iter().map(|remedy| vec![remedy.name.into(), remedy.effect.clone().into()]).collect();
    let commands = useful.iter().filter_map(|remedy| Some(vec![remedy.command.clone()?.into()])).collect();
    let remedies = lane
        .remedies
        .into_iter()
        .map(|remedy| {
            vec![
                remedy.name.into(),
                remedy.claimable.into(),
                remedy.still_blocked_by.into(),
                remedy.effect.into(),
                remedy.command.into(),
            ]
        })
        .collect::<Vec<Vec<Cell>>>();
    let nested = |columns, rows: Vec<Vec<Cell>>| {
        if rows.is_empty() { Cell::None } else { Rows { columns, rows }.into() }
    };
    let mut cells = vec![
        service.into(),
        lane.verdict.into(),
        lane.why.into(),
        lane.asked.into(),
        stream.into(),
        lane.lane.table.name().into(),
        lane.lane.perspective.into(),
        lane.standing.name().into(),
    ];
    cells.extend(subject(lane.subject));
    cells.extend([
        lane.counts.waiting.into(),
        if lane.blocks { lane.counts.blockers.into() } else { Cell::None },
        followers.0,
        followers.1,
        lane.counts.oldest_follower_at.into(),
        if lane.notes.is_empty() { Cell::None } else { Cell::List(lane.notes) },
        nested(FURTHER, further),
        nested(REMEDIES, remedies),
        nested(CHOICES, choices),
        nested(COMMANDS, commands),
        verdict,
        rule,
    ]);
    cells
}

/// The cells of the row that the lane's state is about.
fn subject(subject: Option<(RowFacts, Cause)>) -> Vec<Cell> {
    let Some((facts, cause)) = subject else { return vec![Cell::None; SUBJECT_CELLS] };
    let row = facts.row;
    let columns = matches!(cause, Cause::Unknown).then(|| {
        json!({
            "status": row.status.bits(), "instance_id": row.instance_id, "lease_expiry": row.lease_expiry,
            "scheduled_for": row.scheduled_for, "processed_at": row.processed_at,
            "partition_number": row.partition_number, "attempts": row.attempts,
        })
    });
    let occurrence = facts.occurrence.unwrap_or_default();
    vec![
        cause.name().into(),
        cause.stalls().into(),
        row.message_id.into(),
        row.message_type.into(),
        row.destination.or(row.handler_name).into(),
        row.created_at.into(),
        cause.next_at().into(),
        row.attempts.into(),
        row.failures.into(),
        row.failure_reason.map(|reason| reason.to_string()).into(),
        row.error.as_deref().map(first_line).filter(|line| !line.is_empty()).map(str::to_owned).into(),
        row.instance_id.into(),
        facts.claimed_at.into(),
        row.lease_expiry.into(),
        row.scheduled_for.into(),
        facts.owner.map(|owner| owner.instance_id).into(),
        row.event_id.into(),
        facts.parked_by.map(|by| by.operation_id).into(),
        row.at_most_once.into(),
        occurrence.schedule_key.into(),
        occurrence.fired_at.into(),
        occurrence.next_fire_at.into(),
        occurrence.run_error.as_deref().map(first_line).map(str::to_owned).into(),
        occurrence.later_occurrences.into(),
        columns.into(),
    ]
}

/// How many cells [`subject`] gives.
const SUBJECT_CELLS: usize = 25;

fn further((facts, cause): &(RowFacts, Cause)) -> Vec<Cell> {
    let row = &facts.row;
    vec![
        row.message_id.into(),
        cause.name().into(),
        row.created_at.into(),
        cause.next_at().into(),
        row.attempts.into(),
        row.error.as_deref().map(first_line).map(str::to_owned).into(),
    ]
}

const FURTHER: &[Column] = &[
    Column::new("message_id", "a row behind the head that blocks as well"),
    Column::new("cause", "why it does not move"),
    Column::new("since", "when it came to be"),
    Column::new("next_at", "when something happens by itself; infinity: never").ahead(),
    Column::new("attempts", "claims so far").right(),
    Column::new("error", "first line of its last error"),
];

const REMEDIES: &[Column] = &[
    Column::new("remedy", "wait, retry, release, park or promote"),
    Column::new("claimable", "rows of the stream that become claimable; null: not known").right(),
    Column::new("still_blocked_by", "rows that go on blocking").right(),
    Column::new("effect", "what becomes of the message, and of those behind it").whole(),
    Column::new("command", "the command; null where none is needed or helps").wide().whole(),
];

const CHOICES: &[Column] = &[
    Column::new("remedy", "the one that fits first"),
    Column::new("what_happens", "what becomes of the message, and of those behind it").whole(),
];

const COMMANDS: &[Column] = &[Column::new("command", "the commands of the remedies").whole()];

/// What a person needs to decide; the rest is there with `--wide`.
static BRIEF: Brief = Brief {
    by: "state",
    values: &["blocked", "stalled", "waiting", "moving", "unknown"],
    columns: &[
        "verdict",
        "why",
        "asked",
        "error",
        "error_verdict",
        "notes",
        "further_blockers",
        "what_you_can_do",
        "commands",
    ],
};

/// The report of `stream blocked ID`.
pub static KIND: Kind = Kind {
    name: "stream-diagnosis",
    version: 1,
    doc: "One order of rows of a stream: its outbox, its inbox, or its items for one perspective",
    columns: &[
        Column::service(),
        Column::new("verdict", "how it stands, in one sentence"),
        Column::new("why", "why the row does not move, in one sentence"),
        Column::new(
            "asked",
            "how the message stands whose id was given, where the verdict is about another one",
        ),
        Column::new("stream_id", "the stream"),
        Column::new("table", "outbox, inbox or perspective"),
        Column::new("perspective_name", "the perspective, for projections"),
        Column::new("state", "blocked, stalled (its row never moves by itself), waiting, moving or unknown")
            .ids_of(&["blocked", "stalled"]),
        Column::new(
            "cause",
            "retry-scheduled, parked, at-most-once, live-lease, dead-lease-instance-gone, dead-lease-not-reclaimed, \
             dead-lease-instance-alive, unclaimed-no-instance, unclaimed-owned-by-another, unclaimed, instance-stopped, \
             partition-without-owner, partition-handover-overdue, awaits-commit-sequence, coalescing, never-no-stream, never-state-missing, never-no-partition, never-event-missing, never-event-unstamped, \
             never-lease-without-end, cursor-locked, cursor-rewinding, finished-but-scheduled, not-blocked or unknown",
        ),
        Column::new("stalled", "whether the row never moves by itself"),
        Column::new(
            "message_id",
            "the head, the earliest row that blocks; where nothing blocks the row that the state is about",
        ),
        Column::new("message_type", "its message type"),
        Column::new("destination", "where an outbox row goes; the handler of an inbox row"),
        Column::new("since", "when it came to be"),
        Column::new("next_at", "when something happens by itself; infinity: never").ahead(),
        Column::new("attempts", "claims so far"),
        Column::new("failures", "reported failures, for projections that count them"),
        Column::new("failure_reason", "why it failed last"),
        Column::new("error", "first line of its last error"),
        Column::new("instance_id", "who holds it"),
        Column::new("leased_at", "since when, for projections"),
        Column::new("lease_expiry", "until when").ahead(),
        Column::new("scheduled_for", "not before; infinity when parked").ahead(),
        Column::new("owner_instance_id", "who owns the stream"),
        Column::new("event_id", "the event, for projections"),
        Column::new("operation_id", "our operation that parked it"),
        Column::new("at_most_once", "the schedule of which it is an at-most-once occurrence"),
        Column::new("schedule_key", "the key of that schedule"),
        Column::new("fired_at", "when the occurrence fired"),
        Column::new("next_fire_at", "when the schedule fires next").ahead(),
        Column::new("run_error", "what the run failed with"),
        Column::new("later_occurrences", "later occurrences of the schedule that wait in the stream"),
        Column::new("columns", "the columns of a row that no rule explains"),
        Column::new("waiting", "unprocessed rows; null where not counted"),
        Column::new("blockers", "rows that block, the head included"),
        Column::new("followers", "rows behind the head"),
        Column::new("followers_exact", "whether that is the number; else at least so many"),
        Column::new("oldest_follower_at", "when the oldest of them came to be"),
        Column::new("notes", "what else to know"),
        Column::nested(
            "further_blockers",
            "the rows behind the head that block as well, the earliest 20",
            FURTHER,
        ),
        Column::nested(
            "remedies",
            "what each remedy would do to this stream, the one that fits first",
            REMEDIES,
        ),
        Column::nested("what_you_can_do", "the remedies that do something", CHOICES).drawn(),
        Column::nested("commands", "the commands of the remedies", COMMANDS).drawn(),
        Column::new(
            "error_verdict",
            "what is to be done about its error, as `classify` explains it: retry, compensate, quarantine, probe or page; null where nothing has failed",
        ),
        Column::new("error_rule", "the rule that decided the error_verdict"),
    ],
    id: "message_id",
    shape: Shape::Report(&BRIEF),
    summary: &[
        ("dead_letters", "unrecovered dead letters of the stream"),
        ("not_searched", "what was not searched within the time limit"),
    ],
};
