//! `whizbang classify`: what to do about an error, and which rule says so.

use std::collections::BTreeSet;
use std::io::Read;

use clap::{Args, ValueEnum};
use uuid::Uuid;

use super::message::show::of_operation;
use crate::base::instant::Instant;
use crate::base::text::first_line;
use crate::base::time_input::parse_time;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::failure_reason::FailureReason;
use crate::domain::judgement::{Breaker, Case, Judge, Judgement, Limits, TriedRule};
use crate::domain::tables::table_name;
use crate::domain::work_row::WorkRow;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::at_least::at_least;
use crate::flags::ids::{IdArgs, status_of_shown};
use crate::flags::named_value::NamedValue;
use crate::invocation::suggest::command;
use crate::output::format::{Column, Field, Kind, Rows, Shape, Summary};
use crate::reporting::next_steps::{self, Step};
use crate::reporting::other_ids;
use crate::reporting::verdicts::{ATTEMPTS_USED_UP, attempts_used_up_cell, rule_cell};
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::filters::verdict_filter::{Subject, deaths, note_guarantees};
use crate::store::service::messages;

/// How many characters of an error text are judged. Lists use the same limit.
const MAX_JUDGED_CHARS: usize = 4_000;
/// The most bytes to read from standard input.
const MAX_INPUT_BYTES: u64 = 16 * 1024 * 1024;

#[derive(Args, Clone, Debug)]
pub struct Classify {
    /// IDs of messages, dead letters, events or operations; `-` reads them from standard input, one
    /// per line
    #[arg(
        value_name = "ID",
        required_unless_present = "stdin",
        conflicts_with = "stdin"
    )]
    ids: Vec<String>,
    /// Classify error text from standard input, without connecting to a database
    #[arg(long)]
    stdin: bool,
    #[command(flatten)]
    facts: ErrorFacts,
    /// Time after which the message is no longer useful
    #[arg(long, value_name = "TIME", help_heading = "Additional context")]
    deadline: Option<String>,
    /// Circuit breaker state of the downstream service
    #[arg(
        long,
        value_enum,
        value_name = "STATE",
        help_heading = "Additional context"
    )]
    breaker: Option<BreakerState>,
    /// When the circuit breaker's open period ends
    #[arg(long, value_name = "TIME", help_heading = "Additional context")]
    breaker_until: Option<String>,
}

// Facts about an error text on standard input. For a stored message they come from its row.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Additional context")]
struct ErrorFacts {
    /// Failure reason reported by the service, by name or number
    #[arg(long, value_name = "REASON", requires = "stdin", value_parser = NamedValue::<FailureReason>::new(FailureReason::names()), hide_possible_values = true)]
    failure_reason: Option<FailureReason>,
    /// Message type, or the name of the projection
    #[arg(long = "type", value_name = "TYPE", requires = "stdin")]
    message_type: Option<String>,
    /// Number of attempts so far
    #[arg(long, value_name = "N", requires = "stdin", value_parser = at_least(0_i32))]
    attempts: Option<i32>,
    /// Number of earlier failures with this error, not counting --attempts
    #[arg(long, value_name = "N", requires = "stdin", value_parser = at_least(0_u32))]
    seen_before: Option<u32>,
}

/// The state of a circuit breaker.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum BreakerState {
    /// All calls are allowed
    Closed,
    /// Only trial calls are allowed
    HalfOpen,
    /// No calls are allowed
    Open,
}

struct Explained {
    place: Place,
    classification: Classification,
}

impl Place {
    /// Suggests the command that shows what happens to the message next.
    fn next(&self) -> Vec<Step> {
        let (service, step) = match self {
            Self::Row(service, _, id) => (
                service,
                ("see why it is blocked", command!("stream blocked {id}")),
            ),
            Self::Letter(service, id) => (
                service,
                ("see what a replay would do", command!("dlq show {id}")),
            ),
        };

        vec![(step.0, step.1.of(service.as_str()))]
    }
}

/// Identifies the work row or dead letter that was judged.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Place {
    Row(String, &'static str, Uuid),
    Letter(String, Uuid),
}

impl Classify {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        if self.breaker_until.is_some()
            && self
                .breaker
                .is_some_and(|state| state != BreakerState::Open)
        {
            return Err(Error::usage(
                "--breaker-until only applies to an open circuit breaker",
            ));
        }

        context.settings.judge.known("how to classify errors")?;

        // Reject a malformed time before any work is done. Only the syntax matters here, so any
        // clock will do.
        self.times(Instant::from_unix_micros(0))?;
        if self.stdin {
            self.of_stdin(context)
        } else {
            self.of_ids(context).await
        }
    }

    fn times(&self, now: Instant) -> Result<(Option<Instant>, Option<Breaker>)> {
        let time = |flag: &str, text: &Option<String>| {
            let parse = |text: &String| parse_time(text, now);
            text.as_ref()
                .map(parse)
                .transpose()
                .map_err(|problem| Error::usage(format!("{flag}: {problem}")))
        };
        let until = time("--breaker-until", &self.breaker_until)?;
        let breaker = match self.breaker {
            None if until.is_none() => None,
            Some(BreakerState::Closed) => Some(Breaker::Closed),
            Some(BreakerState::HalfOpen) => Some(Breaker::HalfOpen),
            _ => Some(Breaker::Open(until)),
        };

        Ok((time("--deadline", &self.deadline)?, breaker))
    }

    fn of_stdin(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let mut bytes = Vec::new();
        context
            .console
            .stdin()
            .take(MAX_INPUT_BYTES)
            .read_to_end(&mut bytes)
            .map_err(|error| {
                Error::new(ExitStatus::Failed, "could not read standard input").because(error)
            })?;

        let text = String::from_utf8_lossy(&bytes);
        let end = text
            .char_indices()
            .nth(MAX_JUDGED_CHARS)
            .map_or(text.len(), |(end, _)| end);
        let (deadline, breaker) = self.times(context.now())?;
        let case = Case {
            message_type: self.facts.message_type.as_deref(),
            reason: self.facts.failure_reason,
            attempts: self.facts.attempts,
            before: self.facts.seen_before.unwrap_or_default().into(),
            deadline,
            breaker,
            // The user is asking about an error, so assume that something has failed.
            dead: true,
            ..Case::of(Some(&text[..end]), context.now())
        };

        if case.error.is_none() && case.reason.is_none() {
            return Err(Error::usage("no error text on standard input")
                .hint("pipe in the error text, or pass --failure-reason"));
        }

        if end < text.len() {
            context
                .console
                .note("classification only uses the first 4,000 characters of an error");
        }

        let row = Classification::of(context.settings.judge.shown(), &case);
        context.emit(&KIND, &[row], &Summary::new())
    }

    async fn of_ids(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let named = IdArgs {
            ids: self.ids.clone(),
        }
        .read(context.console)?;
        let mut unknown: Vec<String> = named
            .malformed
            .iter()
            .map(|word| format!("'{word}' is not a valid ID"))
            .collect();
        let mut rows = Vec::new();
        let mut seen = BTreeSet::new();
        let mut any_known = false;
        let mut steps: Vec<Step> = Vec::new();

        for id in named.ids {
            let mut found = self.explain(context, id).await?;
            if found.is_none() {
                for message in of_operation(context, id).await? {
                    let more = self.explain(context, message).await?;
                    found = found
                        .into_iter()
                        .chain(more)
                        .reduce(|all, more| [all, more].into_iter().flatten().collect());
                }
            }

            let Some(found) = found else {
                unknown.push(other_ids::instead(context, id).await?);
                continue;
            };

            any_known = true;
            if found.is_empty() {
                context.console.note(&format!(
                    "nothing to classify: {id} has no work row or dead letter"
                ));
            }

            if steps.is_empty() {
                steps = found
                    .first()
                    .map(|row| row.place.next())
                    .unwrap_or_default();
            }

            rows.extend(
                found
                    .into_iter()
                    .filter(|row| seen.insert(row.place.clone()))
                    .map(|row| row.classification),
            );
        }

        let status = context.emit(&KIND, &rows, &Summary::new())?;
        unknown
            .iter()
            .for_each(|warning| context.console.warn(warning));
        next_steps::print(context.console, &steps);
        Ok(status_of_shown(status, any_known, !unknown.is_empty()))
    }

    /// Judges a message's work rows and dead letters, or the one dead letter with this id, in each
    /// service.
    ///
    /// Returns `None` if no service knows the id.
    async fn explain(&self, context: &mut Context<'_>, id: Uuid) -> Result<Option<Vec<Explained>>> {
        let judge = std::sync::Arc::clone(context.settings.judge.shown());
        let found = context
            .store
            .read_each(async |tx| {
                let trace = messages::trace(tx, id).await?;
                if !trace.found() {
                    return Ok(None);
                }

                let letters = trace.dead.iter().map(|incarnation| &incarnation.letter);
                let (work, dead): (&[WorkRow], Vec<&DeadLetter>) =
                    match letters.clone().find(|letter| letter.dead_letter_id == id) {
                        Some(letter) => (&[], vec![letter]),
                        None => (&trace.work, letters.collect()),
                    };
                let arrivals = trace
                    .deduplication
                    .and_then(|known| known.observation_count);

                self.judged(tx, &judge, work, &dead, arrivals)
                    .await
                    .map(Some)
            })
            .await?;

        context.adopt_server_clock();
        let mut known = found.into_iter().flatten().peekable();
        Ok(known.peek().is_some().then(|| known.flatten().collect()))
    }

    async fn judged(
        &self,
        tx: &mut ReadTx<'_>,
        judge: &Judge,
        work: &[WorkRow],
        dead: &[&DeadLetter],
        arrivals: Option<i32>,
    ) -> Result<Vec<Explained>> {
        let (deadline, breaker) = self.times(tx.now())?;
        let service = tx.capabilities().service.clone();
        let home = tx.capabilities().dead_letter_home().to_owned();
        let rows = work.iter().map(|row| {
            (
                Place::Row(service.clone(), row.table.name(), row.message_id),
                Subject::of_row(row, tx),
            )
        });

        let letters = dead.iter().map(|letter| {
            (
                Place::Letter(home.clone(), letter.dead_letter_id),
                Subject::of_letter(letter, tx),
            )
        });
        let (places, mut subjects): (Vec<Place>, Vec<Subject<'_>>) = rows.chain(letters).unzip();
        note_guarantees(tx, judge, &mut subjects).await?;

        let messages: Vec<Uuid> = subjects.iter().map(|subject| subject.message_id).collect();
        let deaths = deaths(tx, &messages).await?;
        let explain = |(place, mut subject): (Place, Subject<'_>)| {
            let own = subject.dead_letter_id;
            let before = deaths.before(
                subject.table,
                subject.message_id,
                own,
                subject.case.signature,
            );

            subject.case = Case {
                before,
                deadline,
                breaker,
                ..subject.case
            };

            let home = match &place {
                Place::Row(service, ..) | Place::Letter(service, _) => service.clone(),
            };
            let classification = Classification {
                service: Some(home),
                table: Some(table_name(subject.table)),
                message_id: Some(subject.message_id),
                dead_letter_id: own,
                arrivals,
                ..Classification::of(judge, &subject.case)
            };

            Explained {
                place,
                classification,
            }
        };

        Ok(places.into_iter().zip(subjects).map(explain).collect())
    }
}

/// The verdict on one error, with the facts that it rests on.
pub struct Classification {
    service: Option<String>,
    table: Option<String>,
    message_id: Option<Uuid>,
    dead_letter_id: Option<Uuid>,
    arrivals: Option<i32>,
    judgement: Option<Judgement>,
    limits: Limits,
    rules: Vec<TriedRule>,
    message_type: Option<String>,
    reason: Option<FailureReason>,
    status: Option<u16>,
    exceptions: Vec<String>,
    signature: Option<String>,
    error: Option<String>,
    attempts: Option<i32>,
    seen: Option<i64>,
    deadline: Option<Instant>,
    breaker: Option<Breaker>,
}

impl Classification {
    /// Judges a case. The fields that describe a stored message stay empty.
    fn of(judge: &Judge, case: &Case<'_>) -> Self {
        Self {
            service: None,
            table: None,
            message_id: None,
            dead_letter_id: None,
            arrivals: None,
            judgement: judge.judge(case),
            limits: judge.limits_for(case.message_type),
            rules: judge.tried(case),
            message_type: case.message_type.map(str::to_owned),
            reason: case.reason,
            status: case.status,
            exceptions: case
                .exceptions
                .iter()
                .map(|kind| (*kind).to_owned())
                .collect(),
            signature: case.signature.map(|signature| signature.to_string()),
            error: case.error.map(first_line).map(str::to_owned),
            attempts: case.attempts,
            seen: case.seen(),
            deadline: case.deadline,
            breaker: case.breaker,
        }
    }

    fn why(&self) -> &str {
        match &self.judgement {
            Some(judgement) => &judgement.why,
            None => "no known failure",
        }
    }
}

fn breaker_name(breaker: Breaker) -> &'static str {
    match breaker {
        Breaker::Closed => "closed",
        Breaker::HalfOpen => "half-open",
        Breaker::Open(_) => "open",
    }
}

const TRIED: &[Field<TriedRule>] = &[
    Column::new(
        "rule",
        "rule name; rules are listed in evaluation order, up to the one that matched",
    )
    .shows(|tried| tried.rule.clone().into()),
    Column::new(
        "configured",
        "whether the rule comes from the configuration",
    )
    .shows(|tried| tried.configured.into()),
    Column::new("verdict", "the rule's verdict; null if it did not match").shows(|tried| {
        tried
            .judgement
            .as_ref()
            .map(|judgement| judgement.verdict.name())
            .into()
    }),
    Column::new(
        "about",
        "why the rule matched, or what it covers; for a configured rule, the condition that did \
         not match",
    )
    .whole()
    .shows(|tried| {
        tried
            .judgement
            .as_ref()
            .map_or(&tried.about, |judgement| &judgement.why)
            .as_str()
            .into()
    }),
];

pub static KIND: Kind<Classification> = Kind {
    name: "classification",
    version: 1,
    doc: "The verdict for one error from a work row, a dead letter or standard input",
    columns: &[
        Column::service().shows(|row| row.service.clone().into()),
        Column::new(
            "verdict",
            "retry, compensate, quarantine, probe or page; null if nothing has failed",
        )
        .shows(|row| {
            row.judgement
                .as_ref()
                .map(|judgement| judgement.verdict.name())
                .into()
        }),
        Column::new("rule", "the rule that matched").shows(|row| rule_cell(row.judgement.as_ref())),
        Column::new("why", "why the rule matched").shows(|row| row.why().into()),
        Column::new(
            "table",
            "the row's work table, or the dead letter's source table",
        )
        .shows(|row| row.table.clone().into()),
        Column::new(
            "message_id",
            "message ID (event_work_id for a perspective event)",
        )
        .shows(|row| row.message_id.into()),
        Column::new("dead_letter_id", "dead letter ID; null for a work row")
            .shows(|row| row.dead_letter_id.into()),
        Column::new(
            "message_type",
            "message type, or the perspective name for a projection",
        )
        .shows(|row| row.message_type.clone().into()),
        Column::new("failure_reason", "failure reason reported by the service")
            .shows(|row| row.reason.map(|reason| reason.to_string()).into()),
        Column::new("status", "the HTTP-like status in the error text")
            .shows(|row| row.status.map(i32::from).into()),
        Column::new(
            "exceptions",
            "exception types in the error text, innermost first",
        )
        .shows(|row| {
            (!row.exceptions.is_empty())
                .then(|| row.exceptions.clone())
                .into()
        }),
        Column::new("signature", "error signature").shows(|row| row.signature.clone().into()),
        Column::new("error", "first line of the error").shows(|row| row.error.clone().into()),
        Column::new(
            "attempts",
            "number of attempts; for a projection, the number of failures, if tracked",
        )
        .shows(|row| row.attempts.into()),
        Column::new("attempts_enough", "maximum attempts for a transient error")
            .shows(|row| row.limits.attempts.into()),
        ATTEMPTS_USED_UP.shows(|row| attempts_used_up_cell(row.judgement.as_ref())),
        Column::new(
            "seen",
            "number of failures attributed to this error. Counts this row's attempts (a row keeps \
             only its last error) and those of the message's other dead letters with the same \
             table and signature, even if whizbang replayed them and the service has since deleted \
             them",
        )
        .shows(|row| row.seen.into()),
        Column::new(
            "seen_is_poison",
            "number of identical failures at which a message counts as poison",
        )
        .shows(|row| row.limits.same_error.into()),
        Column::new(
            "after_retries",
            "what to do when a transient error is past its deadline",
        )
        .shows(|row| row.limits.after_retries.name().into()),
        Column::new(
            "observation_count",
            "number of times the message was received, if the service tracks it; duplicates are \
             not failures and don't affect the verdict",
        )
        .shows(|row| row.arrivals.into()),
        Column::new("deadline", "the deadline, if specified")
            .ahead()
            .shows(|row| row.deadline.into()),
        Column::new("breaker", "closed, half-open or open, if specified")
            .shows(|row| row.breaker.map(breaker_name).into()),
        Column::nested("rules", "the rules that were evaluated", &TRIED).shows(|row| {
            (!row.rules.is_empty())
                .then(|| Rows::of(TRIED, &row.rules))
                .into()
        }),
    ],
    id: "message_id",
    shape: Shape::Record,
    summary: &[],
};
