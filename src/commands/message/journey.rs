//! `whizbang message show --fleet`: follows a message through all services by its correlation.
//!
//! The fleet is queried in three rounds: for the message, for the ids that share its correlation,
//! and for the rows with any of these ids. The last round is separate because a receiver may have
//! kept nothing but the id.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::json;
use uuid::Uuid;

use super::show::MessageShowArgs;
use crate::base::ids::uuid_v7_millis;
use crate::base::instant::Instant;
use crate::base::text::counted;
use crate::domain::correlation::Correlation;
use crate::domain::journey::{JourneyEvidence, JourneyStage, JourneyStep, build_steps, is_failing};
use crate::domain::trace::MessageTrace;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::ids::lookup_status;
use crate::invocation::suggest::{command, quote};
use crate::output::format::{
    Cell, Field, NextStep, ReportKind, ReportShape, Screen, Summary, Tone, fields, short_type,
};
use crate::reporting::columns::MESSAGE;
use crate::reporting::other_ids;
use crate::session::context::Context;
use crate::session::fleet::Fleet;
use crate::store::service::messages;
use crate::store::service::messages::journey::{
    self, CorrelationSource, RelatedMessages, SEARCH_RANGES,
};

/// The sources to search in each database, each with its display name and timeout.
const SEARCHES: [(CorrelationSource, &str, Duration); 2] = [
    (
        CorrelationSource::DeadLetters,
        "dead letters",
        Duration::from_millis(250),
    ),
    (
        CorrelationSource::Messages,
        "events, outbox and inbox",
        Duration::from_millis(350),
    ),
];

/// The search timeout with `--thorough`. In practice, `--timeout` expires first.
const THOROUGH_TIMEOUT: Duration = Duration::from_secs(86_400);

/// The requested message, as found in one service.
struct LocatedMessage {
    message_id: Uuid,
    correlation: Option<Correlation>,
    /// The time of the message in milliseconds since 1970. Related messages are searched around it.
    around_millis: Option<i64>,
    /// The command that shows the message in that service.
    command: String,
}

/// A place where a message failed or waits. The most relevant one sorts first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct JourneyProblem {
    is_only_waiting: bool,
    is_other_message: bool,
    since: Instant,
    command: String,
    /// The rest of a sentence about the message, such as `is failing`.
    state: &'static str,
}

impl MessageShowArgs {
    pub fn run_fleet(self, fleet: &mut Fleet<'_>) -> Result<ExitStatus> {
        let id = self.single_id(fleet)?;
        let located = locate_in_fleet(fleet, id);
        let Some(first) = located.first() else {
            return report_not_found(fleet, id);
        };
        let message_id = first.message_id;
        let correlation = best_correlation(fleet, id, message_id, &located);
        let around_millis = located
            .iter()
            .filter_map(|message| message.around_millis)
            .min();

        // Keep the id that was given too. It finds a projection's work row even if the event is
        // missing.
        let mut ids = BTreeSet::from([message_id, id]);
        let mut omissions = Vec::new();
        if let Some(correlation) = &correlation {
            ids.extend(fetch_related_ids(
                fleet,
                correlation,
                around_millis,
                &mut omissions,
            ));
        }
        let ids: Vec<Uuid> = ids.into_iter().collect();

        let mut services = Vec::new();
        let mut problems = Vec::new();
        for answer in
            fleet.run_on_all(async |context| fetch_evidence(context, &ids, message_id).await)
        {
            for (evidence, problem) in answer.value {
                for reason in &evidence.read_errors {
                    omissions.push(format!("{}: {reason}", answer.profile));
                }
                problems.extend(problem.map(|problem| (problem, answer.profile.clone())));
                services.push((answer.profile.clone(), evidence));
            }
        }

        let worst = problems.iter().min();
        let (purpose, next_command) = match worst {
            Some((problem, _)) if problem.is_only_waiting => {
                ("look at the waiting message", &problem.command)
            }
            Some((problem, _)) => ("look at the failure", &problem.command),
            None => ("look at the message", &first.command),
        };
        let summary = summary(
            Some(message_id),
            correlation.as_ref(),
            &omissions,
            Some(next_command),
        );

        let steps = build_steps(&services, &ids, message_id);
        if fleet.console.layout().shows_screen() {
            let mut screen = Screen::with_headline(headline(&steps, worst));
            fleet.console.show(screen.gap().table(TABLE, &steps))?;
        } else {
            fleet.emit(&KIND, &steps, summary)?;
        }

        fleet.console.suggest([NextStep {
            line: next_command.clone(),
            purpose: purpose.to_owned(),
        }]);
        print_search_notes(fleet, correlation.as_ref(), &omissions);
        Ok(ExitStatus::Ok)
    }

    fn single_id(&self, fleet: &mut Fleet<'_>) -> Result<Uuid> {
        if self.payload.payload || self.payload.raw {
            return Err(Error::usage("--fleet can't show message bodies")
                .hint("to view the body, use --profile NAME instead of --fleet"));
        }

        let input = self.ids.read_for_lookup(fleet.console)?;
        match input.ids[..] {
            [id] if input.malformed.is_empty() => Ok(id),
            _ => {
                Err(Error::usage("--fleet follows one message at a time")
                    .hint("pass exactly one id"))
            }
        }
    }
}

/// Says where the journey stopped. `worst` is the most relevant problem, with its profile.
fn headline(steps: &[JourneyStep], worst: Option<&(JourneyProblem, String)>) -> String {
    let name = steps
        .iter()
        .filter(|step| step.is_requested)
        .find_map(|step| step.message_type.as_deref())
        .map_or_else(|| "This message".to_owned(), short_type);

    match worst {
        Some((problem, profile)) if problem.is_other_message => {
            format!(
                "{name} has a related message that {} in {profile}.",
                problem.state
            )
        }
        Some((problem, profile)) => format!("{name} {} in {profile}.", problem.state),
        None => format!("{name} is not failing or waiting in any service that was searched."),
    }
}

fn locate_in_fleet(fleet: &mut Fleet<'_>, id: Uuid) -> Vec<LocatedMessage> {
    let answers = fleet.run_on_all(async |context| locate(context, id).await);
    answers
        .into_iter()
        .flat_map(|answer| answer.value)
        .collect()
}

fn best_correlation(
    fleet: &mut Fleet<'_>,
    id: Uuid,
    message_id: Uuid,
    located: &[LocatedMessage],
) -> Option<Correlation> {
    let mut correlations: Vec<Correlation> = located
        .iter()
        .filter_map(|message| message.correlation.clone())
        .collect();

    // Only one service knows a dead letter's id, but another may have kept the correlation. So
    // ask again by the message id.
    if message_id != id && correlations.iter().all(|correlation| correlation.is_trace) {
        let others = locate_in_fleet(fleet, message_id);
        correlations.extend(others.into_iter().filter_map(|message| message.correlation));
    }

    Correlation::pick_best(correlations)
}

/// Fetches the ids of messages with this correlation, and notes incomplete searches in `omissions`.
fn fetch_related_ids(
    fleet: &mut Fleet<'_>,
    correlation: &Correlation,
    around_millis: Option<i64>,
    omissions: &mut Vec<String>,
) -> Vec<Uuid> {
    let Some(around_millis) = around_millis else {
        let reason = "the message has no timestamp, so related messages were not searched for";
        omissions.push(reason.to_owned());
        return Vec::new();
    };

    let mut ids = Vec::new();
    for answer in
        fleet.run_on_all(async |context| search_related(context, correlation, around_millis).await)
    {
        for (source_name, related) in answer.value {
            if let Some(shortfall) = describe_shortfall(related.searched_seconds) {
                omissions.push(format!("{}: {source_name} {shortfall}", answer.profile));
            }
            ids.extend(related.ids);
        }
    }
    ids
}

async fn locate(context: &mut Context<'_>, id: Uuid) -> Result<Vec<LocatedMessage>> {
    let per_service = context
        .store
        .read_each(async |tx| {
            let trace = messages::trace(tx, id).await?;
            if !trace.is_found() {
                return Ok(None);
            }

            // Other services know only the event's id, not the id of a projection's work row.
            let message_id = trace.event_id().unwrap_or(trace.message_id);
            let correlation =
                Correlation::pick_best(journey::fetch_correlations(tx, &trace).await?);
            let around_millis = uuid_v7_millis(message_id).or_else(|| oldest_row_millis(&trace));
            let command = command!("message show {id}")
                .for_service(tx.capabilities().service.as_str())
                .line();

            Ok(Some(LocatedMessage {
                message_id,
                correlation,
                around_millis,
                command,
            }))
        })
        .await?;

    Ok(per_service.into_iter().flatten().collect())
}

/// Returns the time of the oldest row. This is the fallback for ids that are not UUIDv7.
fn oldest_row_millis(trace: &MessageTrace) -> Option<i64> {
    let work = trace.work_rows.iter().map(|row| row.created_at);
    let dead = trace
        .dead_letters
        .iter()
        .map(|row| row.letter.dead_lettered_at);
    let event = trace.event.iter().map(|event| event.created_at);

    work.chain(dead)
        .chain(event)
        .filter_map(Instant::unix_micros)
        .min()
        .map(|micros| micros / 1_000)
}

/// Searches for messages with the same correlation. Each result comes with the name of the place
/// that was searched.
async fn search_related(
    context: &mut Context<'_>,
    correlation: &Correlation,
    around_millis: i64,
) -> Result<Vec<(String, RelatedMessages)>> {
    let mut results = Vec::new();
    for (source, name, timeout) in SEARCHES {
        let timeout = if context.globals.output.thorough {
            THOROUGH_TIMEOUT
        } else {
            timeout
        };

        // The clock starts inside the first transaction, so that the time to connect does not
        // count.
        let mut deadline = None;
        let searched = context
            .store
            .read_each(async |tx| {
                let until = *deadline.get_or_insert_with(|| std::time::Instant::now() + timeout);
                let related =
                    journey::find_related(tx, source, correlation, around_millis, until).await?;
                let description = format!("the {name} of {}", tx.capabilities().service);
                Ok(Some((description, related)))
            })
            .await?;

        results.extend(searched.into_iter().flatten());
    }
    Ok(results)
}

/// Describes how far a search got, if it stopped early.
fn describe_shortfall(reach_seconds: u64) -> Option<String> {
    let distance = match reach_seconds {
        0 => return Some("were not fully searched".to_owned()),
        _ if SEARCH_RANGES.last() == Some(&reach_seconds) => return None,
        1..60 => counted(reach_seconds, "second", "seconds"),
        _ => counted(reach_seconds / 60, "minute", "minutes"),
    };
    Some(format!(
        "were searched only within {distance} of the message"
    ))
}

async fn fetch_evidence(
    context: &mut Context<'_>,
    ids: &[Uuid],
    message_id: Uuid,
) -> Result<Vec<(JourneyEvidence, Option<JourneyProblem>)>> {
    context
        .store
        .read_each(async |tx| {
            let evidence = journey::fetch_evidence(tx, ids).await?;
            let problem = most_relevant_problem(&evidence, message_id);
            Ok((evidence, problem))
        })
        .await
}

fn most_relevant_problem(evidence: &JourneyEvidence, message_id: Uuid) -> Option<JourneyProblem> {
    let service = evidence.service.as_str();
    let dead = evidence
        .dead_letters
        .iter()
        .filter(|row| row.letter.recovered_at.is_none())
        .map(|row| JourneyProblem {
            is_only_waiting: false,
            is_other_message: row.event_id.unwrap_or(row.letter.source_id) != message_id,
            since: row.letter.dead_lettered_at,
            state: "was dead-lettered",
            command: command!("dlq show {}", row.letter.dead_letter_id)
                .for_service(service)
                .line(),
        });

    let work = evidence
        .work_rows
        .iter()
        .filter(|row| row.processed_at.is_none())
        .map(|row| JourneyProblem {
            is_only_waiting: !is_failing(row),
            is_other_message: row.event_id.unwrap_or(row.message_id) != message_id,
            since: row.created_at,
            state: if is_failing(row) {
                "is failing"
            } else {
                "is waiting"
            },
            command: command!("message show {}", row.message_id)
                .for_service(service)
                .line(),
        });

    dead.chain(work).min()
}

fn print_search_notes(
    fleet: &mut Fleet<'_>,
    correlation: Option<&Correlation>,
    omissions: &[String],
) {
    if fleet.console.layout().is_human_readable() {
        fleet
            .console
            .note("An asterisk marks the steps of the message that you asked about.");
    }
    match correlation {
        Some(correlation) => fleet.console.note(&format!(
            "Followed {} {} through the messages created within a day of this one.",
            correlation.name(),
            correlation.id
        )),
        None => fleet.console.note(
            "No correlation id or traceparent was found, so only the message id was followed.",
        ),
    }

    for warning in omissions {
        fleet.console.warn(warning);
    }

    if let Some(correlation) = correlation {
        let find = command!("find {}", quote(&correlation.id));
        fleet
            .console
            .suggest([NextStep::new(&find, "search for more related messages")]);
    }
}

fn report_not_found(fleet: &mut Fleet<'_>, id: Uuid) -> Result<ExitStatus> {
    let others = fleet
        .run_on_all(async |context: &mut Context<'_>| other_ids::explain_all(context, &[id]).await);
    fleet.emit(&KIND, &[], summary(None, None, &[], None))?;

    let warning = match others.iter().find_map(|answer| answer.value.get(&id)) {
        Some(other) => other.clone(),
        None if fleet.is_complete() => other_ids::not_found_message(id),
        None => format!("{id} was not found in any database that responded"),
    };
    fleet.console.warn(&warning);

    let any_known = false;
    let any_unknown = true;
    Ok(lookup_status(
        fleet.list_exit_status(0),
        any_known,
        any_unknown,
    ))
}

fn summary(
    message_id: Option<Uuid>,
    correlation: Option<&Correlation>,
    omissions: &[String],
    next_command: Option<&str>,
) -> Summary {
    let fields = [
        ("message_id", json!(message_id)),
        (
            "correlation",
            json!(correlation.map(|correlation| &correlation.id)),
        ),
        (
            "followed_by",
            json!(correlation.map_or("message id", Correlation::name)),
        ),
        ("left_out", json!(omissions)),
        ("command", json!(next_command)),
    ];

    fields
        .into_iter()
        .map(|(key, value)| (key.to_owned(), value))
        .collect()
}

const TABLE: &[Field<JourneyStep>] = &fields!(|step| {
    "": if step.is_requested { "*" } else { "" },
    "When": Cell::from(step.time).toned(Tone::Muted),
    "Profile": step.profile,
    [low_priority] "Service": step.service,
    MESSAGE: step.message_type,
    [low_priority] "ID": step.message_id,
    "Step": step_cell(step),
    "Detail": step.error.as_deref().or(step.detail.as_deref()),
});

fn step_cell(step: &JourneyStep) -> Cell {
    let is_failure = matches!(step.stage, JourneyStage::Failing | JourneyStage::Died);
    Cell::text(step.stage.label()).toned(is_failure.then_some(Tone::Urgent))
}

pub static KIND: ReportKind<JourneyStep> = ReportKind {
    name: "message-journey",
    version: 1,
    doc: "One step taken by a message, or a correlated message, in one service of a fleet",
    columns: &fields!(|step| {
        /// marks the requested message
        [table_only, no_truncate] asked: if step.is_requested { "*" } else { "" },
        /// when it happened, by that service's clock; null if not recorded
        time,
        /// the profile of the database
        profile,
        /// the service's schema, or the schema of the shared dead letters
        service,
        /// made, stored, waits to be published, published, received, failing, died or recovered
        step: step.stage.name(),
        /// message type
        [strip_namespace] message_type,
        /// the message; for a projection, its event
        message_id,
        /// the dead letter, if the message was dead-lettered or recovered at this step
        dead_letter_id,
        /// additional details
        detail,
    }),
    id: "message_id",
    shape: ReportShape::Table(TABLE),
    summary: &[
        (
            "message_id",
            "the message that was followed; null if no service has the id",
        ),
        (
            "correlation",
            "its correlation id or trace id; null if none was found",
        ),
        ("followed_by", "correlation id, trace id or message id"),
        (
            "left_out",
            "descriptions of incomplete searches and unreadable rows",
        ),
        (
            "command",
            "command to inspect the problem, or to inspect the message if there is no problem",
        ),
        crate::session::fleet::SUMMARY_FIELD,
    ],
};
