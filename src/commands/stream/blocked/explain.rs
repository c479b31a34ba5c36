//! `whizbang stream blocked ID`: the head of a stream, why it does not move, what waits behind it,
//! what would help.

use std::borrow::Borrow;
use std::time::Duration;

use serde_json::{Value, json};
use uuid::Uuid;

use crate::base::text::{counted, first_line};
use crate::domain::diagnosis::{
    Cause, Diagnosed, Occurrence, Remedy, RowFacts, Standing, Topic, diagnose,
};
use crate::domain::filter::MessageFilter;
use crate::domain::judgement::{Judgement, Verdict};
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::{ExitStatus, Result};
use crate::flags::filters::judge_for;
use crate::flags::ids::status_of_shown;
use crate::invocation::suggest::command;
use crate::output::format::{
    Brief, Cell, Column, Field, InService, Kind, Lookup, Rows, Shape, Summary,
};
use crate::reporting::other_ids;
use crate::reporting::verdicts::{judged_rows, rule_cell, verdict_cell};
use crate::session::context::Context;
use crate::settings::Settings;
use crate::store::ReadTx;
use crate::store::service::streams::{self, Resolved, Search, StreamFacts, Subject};

/// Default timeout for an unindexed search.
const SCAN_LIMIT: Duration = Duration::from_secs(2);

/// Selects lanes of the stream. An empty list allows any value.
pub struct LaneFilter {
    pub tables: Vec<WorkTable>,
    /// Matched against the verdict on the lane's subject row.
    pub verdicts: Vec<Verdict>,
}

/// Explains the stream that `id` leads to, in each service of the scope that knows it.
pub async fn run(
    context: &mut Context<'_>,
    id: Uuid,
    scan_limit: Option<Duration>,
    wanted: &LaneFilter,
) -> Result<ExitStatus> {
    let search = Search {
        scan_limit: scan_limit
            .unwrap_or(SCAN_LIMIT)
            .min(context.store.limits().statement),
        asked: scan_limit.is_some(),
    };

    let shown = context.console.layout().shown(&KIND)?;
    let judging = MessageFilter {
        verdicts: wanted.verdicts.clone(),
        judge: judge_for(&wanted.verdicts, &context.settings)?,
        ..MessageFilter::default()
    };
    let judges = shown.needs(Lookup::Verdict) || judging.is_judged();
    let tables = &wanted.tables;
    let found = context
        .store
        .read_each(async |tx| examine(tx, id, search, tables, &judging, judges).await)
        .await?;
    let mut rows = Vec::new();
    let mut summary = Summary::new();
    let mut dead_letters = 0;
    let mut gaps = Vec::new();
    let mut identities = Vec::new();
    let mut known = false;
    let mut waits = false;
    let mut healthy = true;
    let for_people = context.console.layout().is_for_people();

    for StreamDiagnosis {
        service,
        resolved,
        mut lanes,
        gaps: not_searched,
        known: leads_somewhere,
        problems,
    } in found
    {
        identities.extend(identity(id, &resolved));
        problems
            .iter()
            .for_each(|problem| context.console.warn(problem));
        healthy &= problems.is_empty();
        dead_letters += resolved.dead_letters;

        let stream = match resolved.subject(id) {
            Subject::Stream(stream) => Some(stream),
            Subject::Message(_) => None,
        };
        known |= leads_somewhere;
        gaps.extend(not_searched);
        lanes.sort_by(|(a, _), (b, _)| (a.standing, &a.lane).cmp(&(b.standing, &b.lane)));

        let is_asked = |lane: &Diagnosed| lane.asked.is_some() || is_about(lane, id);
        // A person who asked about one message does not need the healthy lanes of its stream.
        if for_people && lanes.iter().any(|(lane, _)| is_asked(lane)) {
            lanes.retain(|(lane, _)| {
                is_asked(lane) || matches!(lane.standing, Standing::Blocked | Standing::Stalled)
            });
        }

        waits |= lanes.iter().any(|(lane, _)| is_asked(lane));
        rows.extend(lanes.into_iter().map(|(diagnosis, judgement)| {
            InService::new(
                &service,
                LaneReport {
                    stream,
                    diagnosis,
                    judgement,
                },
            )
        }));
    }

    summary.insert("dead_letters".to_owned(), json!(dead_letters));
    summary.insert("not_searched".to_owned(), json!(gaps));
    for gap in &gaps {
        context.console.warn(gap);
    }

    if !known {
        // An unknown id is not a free stream: a typo must not sound like good news.
        let status = context.emit(&KIND, &rows, &summary)?;
        let instead = other_ids::instead(context, id).await?;
        context.console.warn(&instead);
        return Ok(status_of_shown(status, false, true));
    }

    if rows.is_empty() {
        let asked: Vec<&str> = wanted.tables.iter().map(|table| table.name()).collect();
        context.console.note(&match asked.as_slice() {
            [] if !healthy => format!("no messages are waiting in the stream for {id}"),
            [] => format!("the stream for {id} is not stuck: no messages are waiting"),
            tables => format!(
                "no {} messages are waiting in the stream for {id}",
                tables.join(" or ")
            ),
        });
    }

    let status = context.emit(&KIND, &rows, &summary)?;
    identities
        .iter()
        .for_each(|identity| context.console.note(identity));

    if waits {
        context.next_step("report for a ticket", &command!("message report {id}"));
    }

    if dead_letters > 0 {
        let letters = counted(dead_letters, "dead letter", "dead letters");
        context.next_step(
            &format!("the stream also has {letters}"),
            &command!("stream show {id}"),
        );
    }

    Ok(status)
}

/// Examines the stream in one service. `judging` filters by verdict, and `judges` says whether
/// verdicts are needed.
async fn examine(
    tx: &mut ReadTx<'_>,
    id: Uuid,
    search: Search,
    tables: &[WorkTable],
    judging: &MessageFilter,
    judges: bool,
) -> Result<StreamDiagnosis> {
    let service = tx.capabilities().service.clone();
    let StreamFacts {
        resolved,
        circumstances,
        checkup,
        lanes,
        gaps,
    } = streams::examine(tx, id, search).await?;

    // A schedule or a cursor may be the only trace of a stream.
    let has_trace = checkup
        .affected
        .iter()
        .any(|topic| matches!(topic, Topic::Schedules | Topic::Rewinds));
    let known = has_trace || resolved.leads_somewhere() || !lanes.is_empty() || !gaps.is_empty();
    let of_tables = lanes
        .into_iter()
        .filter(|facts| tables.is_empty() || tables.contains(&facts.lane.table));
    let lanes = of_tables
        .map(|facts| diagnose(facts, &circumstances, Some(&service)))
        .collect();
    let lanes = judged(tx, judging, judges, lanes).await?;

    Ok(StreamDiagnosis {
        service,
        resolved,
        lanes,
        gaps,
        known,
        problems: checkup.notes,
    })
}

/// Lines that explain why a stream's messages wait in this table and the best way to free them.
///
/// Empty if nothing is in the way. A message named by its own id is explained even if it holds up
/// no other.
pub async fn advice(
    tx: &mut ReadTx<'_>,
    id: Uuid,
    table: WorkTable,
    settings: &Settings,
) -> Result<Vec<String>> {
    let judging = MessageFilter {
        judge: judge_for(&[], settings)?,
        ..MessageFilter::default()
    };
    let search = Search {
        scan_limit: SCAN_LIMIT,
        asked: false,
    };
    let found = examine(tx, id, search, &[table], &judging, true).await?;
    let in_the_way =
        |lane: &Diagnosed| matches!(lane.standing, Standing::Blocked | Standing::Stalled);
    let lanes = found
        .lanes
        .iter()
        .map(|(lane, _)| lane)
        .filter(|lane| in_the_way(lane) || is_about(lane, id));

    Ok(lanes
        .flat_map(|lane| {
            let best: Vec<_> = useful(lane)
                .into_iter()
                .filter(|remedy| remedy.command.is_some())
                .take(1)
                .collect();

            [Some(lane.verdict.clone()), lane.why.clone()]
                .into_iter()
                .flatten()
                .chain(choices(&best))
        })
        .collect())
}

/// A line for each remedy, followed by its command.
fn choices(remedies: &[&Remedy]) -> Vec<String> {
    let lines = |remedy: &&Remedy| {
        [
            Some(format!("{}: {}", remedy.name, remedy.effect)),
            remedy.command.clone(),
        ]
    };
    remedies.iter().flat_map(lines).flatten().collect()
}

/// Whether this message is the subject of the lane's diagnosis.
fn is_about(lane: &Diagnosed, id: Uuid) -> bool {
    lane.subject
        .as_ref()
        .is_some_and(|(facts, _)| facts.row.message_id == id)
}

/// What one service knows of the stream.
struct StreamDiagnosis {
    service: String,
    resolved: Resolved,
    lanes: Vec<(Diagnosed, Option<Judgement>)>,
    gaps: Vec<String>,
    known: bool,
    problems: Vec<String>,
}

/// Judges the error of each lane's subject row, and drops the lanes whose verdict the filter
/// excludes.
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
    let judgements = rows
        .iter()
        .map(|row| row.as_ref().and_then(|_| judged.next()?.judgement));
    let advised = lanes
        .into_iter()
        .zip(judgements)
        .map(|(mut lane, judgement)| {
            lane.advise(judgement.as_ref().map(|found| found.verdict));
            (lane, judgement)
        });
    let lanes: Vec<(Diagnosed, Option<Judgement>)> = advised.collect();
    let passes = |judgement: &Option<Judgement>| {
        filter.admits_verdict(judgement.as_ref().map(|found| found.verdict))
    };

    Ok(lanes
        .into_iter()
        .filter(|(_, judgement)| passes(judgement))
        .collect())
}

/// If the id is not a stream's, says what it is and which stream it belongs to.
fn identity(id: Uuid, resolved: &Resolved) -> Option<String> {
    let source = resolved
        .source_table
        .as_ref()
        .filter(|_| !resolved.is_stream)?;
    let what = match (resolved.dead_letter_id, source.as_str()) {
        (Some(dead), _) if dead == id => "a dead letter".to_owned(),
        (Some(_), _) => "a dead-lettered message".to_owned(),
        (None, "wh_event_store") => "an event".to_owned(),
        (None, source) => match WorkTable::from_wh_name(source) {
            Some(WorkTable::Perspective) => "an event queued for a projection".to_owned(),
            Some(table) => format!("a message in the {}", table.name()),
            None => format!("a row in {source}"),
        },
    };

    let stream = match resolved.stream_id {
        Some(stream) => format!("in stream {stream}"),
        None => "without a stream, so it neither waits for nor blocks other messages".to_owned(),
    };
    Some(format!("this id is {what}, {stream}"))
}

/// The remedies worth showing. If the message neither fails nor blocks others, only those that make
/// it run sooner.
fn useful(lane: &Diagnosed) -> Vec<&Remedy> {
    let fails = lane
        .subject
        .as_ref()
        .is_some_and(|(facts, _)| facts.row.status.is_failed());
    let calm = matches!(lane.standing, Standing::Waiting | Standing::Moving) && !fails;
    let is_useful = |remedy: &&Remedy| {
        if calm {
            remedy.hastens()
        } else {
            remedy.does_something() || lane.remedies.len() == 1
        }
    };

    lane.remedies.iter().filter(is_useful).collect()
}

/// One lane of the stream. Most columns describe its subject, the row that the diagnosis is about.
pub struct LaneReport {
    stream: Option<Uuid>,
    diagnosis: Diagnosed,
    judgement: Option<Judgement>,
}

impl LaneReport {
    fn facts(&self) -> Option<&RowFacts> {
        self.diagnosis.subject.as_ref().map(|(facts, _)| facts)
    }

    fn cause(&self) -> Option<&Cause> {
        self.diagnosis.subject.as_ref().map(|(_, cause)| cause)
    }

    fn subject(&self) -> Option<&WorkRow> {
        self.facts().map(|facts| &facts.row)
    }

    fn occurrence(&self) -> Option<&Occurrence> {
        self.facts()?.occurrence.as_ref()
    }

    fn error(&self) -> Option<&str> {
        self.subject()?
            .error
            .as_deref()
            .map(first_line)
            .filter(|line| !line.is_empty())
    }

    /// The number of rows behind a blocking head, and whether that number is exact.
    fn followers(&self) -> Option<(i64, bool)> {
        self.diagnosis.blocks.then(|| self.diagnosis.followers())
    }

    fn commands(&self) -> impl Iterator<Item = &String> {
        useful(&self.diagnosis)
            .into_iter()
            .filter_map(|remedy| remedy.command.as_ref())
    }

    /// The raw columns of a subject that no rule explains.
    fn unexplained_columns(&self) -> Option<Value> {
        let row = self
            .subject()
            .filter(|_| matches!(self.cause(), Some(Cause::Unknown)))?;
        Some(json!({
            "status": row.status.bits(), "instance_id": row.instance_id, "lease_expiry": row.lease_expiry,
            "scheduled_for": row.scheduled_for, "processed_at": row.processed_at,
            "partition_number": row.partition_number, "attempts": row.attempts,
        }))
    }
}

/// Nested rows, or null if there are none.
fn rows_or_null<R>(fields: &[Field<R>], rows: impl IntoIterator<Item = impl Borrow<R>>) -> Cell {
    let mut rows = rows.into_iter().peekable();
    if rows.peek().is_some() {
        Rows::of(fields, rows).into()
    } else {
        Cell::None
    }
}

const FURTHER: &[Field<(RowFacts, Cause)>] = &[
    Column::new("message_id", "another blocking row behind the head")
        .shows(|(facts, _)| facts.row.message_id.into()),
    Column::new("cause", "why it isn't running").shows(|(_, cause)| cause.name().into()),
    Column::new("since", "when it was created").shows(|(facts, _)| facts.row.created_at.into()),
    Column::new(
        "next_at",
        "when the next automatic action is due; infinity means never",
    )
    .ahead()
    .shows(|(_, cause)| cause.next_at().into()),
    Column::new("attempts", "number of times it has been claimed")
        .right()
        .shows(|(facts, _)| facts.row.attempts.into()),
    Column::new("error", "first line of its last error")
        .shows(|(facts, _)| facts.row.error.as_deref().map(first_line).into()),
];

const REMEDIES: &[Field<Remedy>] = &[
    Column::new("remedy", "wait, retry, release, park or promote")
        .shows(|remedy| remedy.name.into()),
    Column::new(
        "claimable",
        "number of rows in the stream that become claimable; null if unknown",
    )
    .right()
    .shows(|remedy| remedy.claimable.into()),
    Column::new(
        "still_blocked_by",
        "number of rows that still block the stream",
    )
    .right()
    .shows(|remedy| remedy.still_blocked_by.into()),
    Column::new("effect", "effect on the message and the messages behind it")
        .whole()
        .shows(|remedy| remedy.effect.clone().into()),
    Column::new(
        "command",
        "command to run; null if none is needed or none would help",
    )
    .wide()
    .whole()
    .shows(|remedy| remedy.command.clone().into()),
];

const CHOICES: &[Field<String>] =
    &[
        Column::new("choice", "a remedy and its effect, or its command")
            .whole()
            .shows(|line| line.as_str().into()),
    ];

const COMMANDS: &[Field<String>] = &[Column::new("command", "commands that apply the remedies")
    .whole()
    .shows(|command| command.as_str().into())];

/// The columns that a person needs in order to decide what to do. `--wide` shows the rest.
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
    ],
};

pub static KIND: Kind<InService<LaneReport>> = Kind {
    name: "stream-diagnosis",
    version: 1,
    doc: "One queue of a stream: its outbox, its inbox, or its items for one perspective",
    columns: &[
        InService::SERVICE,
        Column::new("verdict", "status, in one sentence")
            .headline()
            .shows(|lane| lane.diagnosis.verdict.clone().into()),
        Column::new("why", "why the row isn't running, in one sentence")
            .shows(|lane| lane.diagnosis.why.clone().into()),
        Column::new(
            "asked",
            "status of the message you asked about, if the verdict is about a different message",
        )
        .labelled("Your message")
        .shows(|lane| lane.diagnosis.asked.clone().into()),
        Column::new("stream_id", "stream id").shows(|lane| lane.stream.into()),
        Column::new("table", "outbox, inbox or perspective")
            .shows(|lane| lane.diagnosis.lane.table.name().into()),
        Column::new("perspective_name", "perspective name, for projections")
            .shows(|lane| lane.diagnosis.lane.perspective.clone().into()),
        Column::new(
            "state",
            "blocked, stalled (stuck until someone intervenes), waiting, moving or unknown",
        )
        .ids_of(&["blocked", "stalled"])
        .shows(|lane| lane.diagnosis.standing.name().into()),
        Column::new(
            "cause",
            "retry-scheduled, parked, at-most-once, live-lease, dead-lease-instance-gone, \
             dead-lease-not-reclaimed, dead-lease-instance-alive, unclaimed-no-instance, \
             unclaimed-owned-by-another, unclaimed, instance-stopped, instance-not-claiming, \
             partition-map-invalid, never-event-body-missing, partition-without-owner, \
             partition-handover-overdue, awaits-commit-sequence, coalescing, never-no-stream, \
             never-state-missing, never-no-partition, never-event-missing, never-event-unstamped, \
             never-lease-without-end, cursor-locked, cursor-rewinding, finished-but-scheduled, \
             not-blocked or unknown",
        )
        .shows(|lane| lane.cause().map(Cause::name).into()),
        Column::new(
            "stalled",
            "whether the row is stuck until someone intervenes",
        )
        .shows(|lane| lane.cause().map(Cause::stalls).into()),
        Column::new(
            "message_id",
            "the head (the earliest blocking row) or, if none is blocking, the row that the state \
             describes",
        )
        .shows(|lane| lane.subject().map(|row| row.message_id).into()),
        Column::new("message_type", "message type").shows(|lane| {
            lane.subject()
                .and_then(|row| row.message_type.clone())
                .into()
        }),
        Column::new(
            "destination",
            "destination of an outbox row, or handler of an inbox row",
        )
        .shows(|lane| {
            lane.subject()
                .and_then(|row| row.destination.as_deref().or(row.handler_name.as_deref()))
                .into()
        }),
        Column::new("since", "when it was created")
            .shows(|lane| lane.subject().map(|row| row.created_at).into()),
        Column::new(
            "next_at",
            "when the next automatic action is due; infinity means never",
        )
        .ahead()
        .shows(|lane| lane.cause().and_then(Cause::next_at).into()),
        Column::new("attempts", "number of times it has been claimed")
            .shows(|lane| lane.subject().map(|row| row.attempts).into()),
        Column::new(
            "failures",
            "number of reported failures, for projections that count them",
        )
        .shows(|lane| lane.subject().and_then(|row| row.failures).into()),
        Column::new("failure_reason", "reason for the last failure").shows(|lane| {
            lane.subject()
                .and_then(|row| row.failure_reason)
                .map(|reason| reason.to_string())
                .into()
        }),
        Column::new("error", "first line of its last error").shows(|lane| lane.error().into()),
        Column::new("instance_id", "instance that holds the lease")
            .shows(|lane| lane.subject().and_then(|row| row.instance_id).into()),
        Column::new("leased_at", "when it was claimed, for projections")
            .shows(|lane| lane.facts().and_then(|facts| facts.claimed_at).into()),
        Column::new("lease_expiry", "when the lease expires")
            .ahead()
            .shows(|lane| lane.subject().and_then(|row| row.lease_expiry).into()),
        Column::new(
            "scheduled_for",
            "earliest time it can run; infinity if parked",
        )
        .ahead()
        .shows(|lane| lane.subject().and_then(|row| row.scheduled_for).into()),
        Column::new("owner_instance_id", "instance that owns the stream").shows(|lane| {
            lane.facts()
                .and_then(|facts| facts.owner.as_ref())
                .map(|owner| owner.instance_id)
                .into()
        }),
        Column::new("event_id", "event id, for projections")
            .shows(|lane| lane.subject().and_then(|row| row.event_id).into()),
        Column::new("operation_id", "whizbang operation that parked it").shows(|lane| {
            lane.facts()
                .and_then(|facts| facts.parked_by.as_ref())
                .map(|by| by.operation_id)
                .into()
        }),
        Column::new(
            "at_most_once",
            "schedule id, if the message is an at-most-once occurrence",
        )
        .shows(|lane| {
            lane.subject()
                .and_then(|row| row.at_most_once.clone())
                .into()
        }),
        Column::new("schedule_key", "schedule key").shows(|lane| {
            lane.occurrence()
                .and_then(|run| run.schedule_key.clone())
                .into()
        }),
        Column::new("fired_at", "when the occurrence fired")
            .shows(|lane| lane.occurrence().and_then(|run| run.fired_at).into()),
        Column::new("next_fire_at", "when the schedule fires next")
            .ahead()
            .shows(|lane| lane.occurrence().and_then(|run| run.next_fire_at).into()),
        Column::new("run_error", "error from the failed run").shows(|lane| {
            lane.occurrence()
                .and_then(|run| run.run_error.as_deref())
                .map(first_line)
                .into()
        }),
        Column::new(
            "later_occurrences",
            "number of later occurrences of the schedule waiting in the stream",
        )
        .shows(|lane| {
            lane.occurrence()
                .and_then(|run| run.later_occurrences)
                .into()
        }),
        Column::new("columns", "raw columns of the row, if the cause is unknown")
            .shows(|lane| lane.unexplained_columns().into()),
        Column::new("waiting", "number of unprocessed rows; null if not counted")
            .shows(|lane| lane.diagnosis.counts.waiting.into()),
        Column::new("blockers", "number of blocking rows, including the head").shows(|lane| {
            lane.diagnosis
                .blocks
                .then_some(lane.diagnosis.counts.blockers)
                .into()
        }),
        Column::new("followers", "number of rows behind the head")
            .shows(|lane| lane.followers().map(|(count, _)| count).into()),
        Column::new(
            "followers_exact",
            "whether that number is exact rather than a lower bound",
        )
        .shows(|lane| lane.followers().map(|(_, exact)| exact).into()),
        Column::new(
            "oldest_follower_at",
            "when the oldest row behind the head was created",
        )
        .shows(|lane| lane.diagnosis.counts.oldest_follower_at.into()),
        Column::new("notes", "additional notes").shows(|lane| {
            Some(lane.diagnosis.notes.clone())
                .filter(|notes| !notes.is_empty())
                .into()
        }),
        Column::nested(
            "further_blockers",
            "the first 20 other blocking rows behind the head",
            &FURTHER,
        )
        .shows(|lane| rows_or_null(FURTHER, &lane.diagnosis.further)),
        // The remedies need the verdict, because it decides which of them comes first.
        Column::nested(
            "remedies",
            "effect of each remedy on this stream, best first",
            &REMEDIES,
        )
        .needs(Lookup::Verdict)
        .shows(|lane| rows_or_null(REMEDIES, &lane.diagnosis.remedies)),
        Column::nested(
            "what_you_can_do",
            "remedies that would have an effect",
            &CHOICES,
        )
        .drawn()
        .needs(Lookup::Verdict)
        .shows(|lane| rows_or_null(CHOICES, choices(&useful(&lane.diagnosis)))),
        Column::nested("commands", "commands that apply the remedies", &COMMANDS)
            .drawn()
            .wide()
            .needs(Lookup::Verdict)
            .shows(|lane| rows_or_null(COMMANDS, lane.commands())),
        Column::new(
            "error_verdict",
            "recommended action for its error (see `classify`): retry, compensate, quarantine, \
             probe or page; null if nothing has failed",
        )
        .labelled("Error advice")
        .needs(Lookup::Verdict)
        .shows(|lane| verdict_cell(lane.judgement.as_ref())),
        Column::new("error_rule", "rule that decided error_verdict")
            .needs(Lookup::Verdict)
            .shows(|lane| rule_cell(lane.judgement.as_ref())),
    ],
    id: "message_id",
    shape: Shape::Report(&BRIEF),
    summary: &[
        (
            "dead_letters",
            "number of unrecovered dead letters in the stream",
        ),
        (
            "not_searched",
            "searches that didn't finish before the timeout",
        ),
    ],
};
