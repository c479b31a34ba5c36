//! `whizbang classify`: what is to be done about an error, and by which rule.

use std::collections::BTreeSet;
use std::io::Read;

use clap::{Args, ValueEnum};
use uuid::Uuid;

use super::message::show::of_operation;
use super::other_ids;
use crate::commands::judgements::ATTEMPTS_USED_UP;
use crate::commands::next_steps::{self, Step};
use crate::context::Context;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::failure_reason::FailureReason;
use crate::domain::judgement::{Breaker, Case, Judge, Tried};
use crate::domain::printed::command;
use crate::domain::tables::table_name;
use crate::domain::tools::instant::Instant;
use crate::domain::tools::text::first_line;
use crate::domain::tools::time_input::parse_time;
use crate::domain::work_row::WorkRow;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::at_least::at_least;
use crate::flags::ids::{IdArgs, status_of_shown};
use crate::flags::named_value::NamedValue;
use crate::store::ReadTx;
use crate::store::service::judged::{Subject, deaths, note_guarantees};
use crate::store::service::messages;
use crate::view::{Cell, Column, Kind, Rows, Shape, Summary};

/// Characters of an error text that are judged, here as in lists.
const JUDGED: usize = 4_000;
/// Bytes of standard input that are read at most.
const MOST: u64 = 16 * 1024 * 1024;

#[derive(Args, Clone, Debug)]
pub struct Classify {
    /// Messages, dead letters, events or operations; `-` reads them from standard input, one a line
    #[arg(value_name = "ID", required_unless_present = "stdin", conflicts_with = "stdin")]
    ids: Vec<String>,
    /// Judge the error text on standard input, without a database
    #[arg(long)]
    stdin: bool,
    #[command(flatten)]
    around: Around,
    /// Time after which the message is of no use
    #[arg(long, value_name = "TIME", help_heading = "What else is known")]
    deadline: Option<String>,
    /// State of the circuit breaker of the service that it calls
    #[arg(long, value_enum, value_name = "STATE", help_heading = "What else is known")]
    breaker: Option<BreakerState>,
    /// Until when the breaker stays open
    #[arg(long, value_name = "TIME", help_heading = "What else is known")]
    breaker_until: Option<String>,
}

// What is known around an error text on standard input; of a row the row says it.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "What else is known")]
struct Around {
    /// Failure reason of the service, by name or number
    #[arg(long, value_name = "REASON", requires = "stdin", value_parser = NamedValue::<FailureReason>::new(FailureReason::names()), hide_possible_values = true)]
    failure_reason: Option<FailureReason>,
    /// Message type; for a projection its name
    #[arg(long = "type", value_name = "TYPE", requires = "stdin")]
    message_type: Option<String>,
    /// How often it was tried
    #[arg(long, value_name = "N", requires = "stdin", value_parser = at_least(0_i32))]
    attempts: Option<i32>,
    /// How often the message failed with this error besides these attempts
    #[arg(long, value_name = "N", requires = "stdin", value_parser = at_least(0_u32))]
    seen_before: Option<u32>,
}

/// Where a breaker stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum BreakerState {
    /// It lets everything through
    Closed,
    /// It lets single calls through, to see
    HalfOpen,
    /// It lets nothing through
    Open,
}

/// A row of the report.
struct Explained {
    place: Place,
    cells: Vec<Cell>,
}

impl Place {
    /// The commands that say what becomes of it.
    fn next(&self) -> Vec<Step> {
        let (service, step) = match self {
            Self::Row(service, _, id) => (service, ("why it does not move", command!("stream blocked {id}"))),
            Self::Letter(service, id) => (service, ("what a replay would do", command!("dlq show {id}"))),
        };
        vec![(step.0, step.1.of(service.as_str()))]
    }
}

/// What was judged.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Place {
    Row(String, &'static str, Uuid),
    Letter(String, Uuid),
}

impl Classify {
    /// Explains the verdict on each.
    ///
    /// # Errors
    /// Usage for a time that cannot be read, or when nothing given is an id; configuration (78) when the file that may have
    /// rules of its own cannot be read; what the store runs into.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        if self.breaker_until.is_some() && self.breaker.is_some_and(|state| state != BreakerState::Open) {
            return Err(Error::usage("--breaker-until is for a breaker that is open"));
        }
        context.settings.judge.known("how errors are to be judged")?;
        // Any clock does for finding out whether they are times at all.
        self.times(Instant::from_unix_micros(0))?;
        if self.stdin { self.of_stdin(context) } else { self.of_ids(context).await }
    }

    fn times(&self, now: Instant) -> Result<(Option<Instant>, Option<Breaker>)> {
        let time = |flag: &str, text: &Option<String>| {
            let parse = |text: &String| parse_time(text, now);
            text.as_ref().map(parse).transpose().map_err(|problem| Error::usage(format!("{flag}: {problem}")))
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
        context.console.stdin().take(MOST).read_to_end(&mut bytes).map_err(|error| {
            Error::new(ExitStatus::Failed, "could not read standard input").because(error)
        })?;
        let text = String::from_utf8_lossy(&bytes);
        let end = text.char_indices().nth(JUDGED).map_or(text.len(), |(end, _)| end);
        let (deadline, breaker) = self.times(context.now())?;
        let case = Case {
            message_type: self.around.message_type.as_deref(),
            reason: self.around.failure_reason,
            attempts: self.around.attempts,
            before: self.around.seen_before.unwrap_or_default().into(),
            deadline,
            breaker,
            // Somebody asks, so something has failed.
            dead: true,
            ..Case::of(Some(&text[..end]), context.now())
        };
        if case.error.is_none() && case.reason.is_none() {
            return Err(Error::usage("there is no error text on standard input")
                .hint("pipe the text into the command, or give --failure-reason"));
        }
        if end < text.len() {
            context.console.note("only the first 4,000 characters are judged, as everywhere");
        }
        let row = [Cell::None, Cell::None, Cell::None, Cell::None];
        let cells = cells(row, context.settings.judge.shown(), &case, None);
        context.emit(&KIND, vec![cells], &Summary::new())
    }

    async fn of_ids(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let named = IdArgs { ids: self.ids.clone() }.read(context.console)?;
        let mut unknown: Vec<String> =
            named.malformed.iter().map(|word| format!("'{word}' is not an id")).collect();
        let (mut rows, mut seen, mut any_known) = (Vec::new(), BTreeSet::new(), false);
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
                context
                    .console
                    .note(&format!("{id} has no work row and no dead letter: there is nothing to judge"));
            }
            if steps.is_empty() {
                steps = found.first().map(|row| row.place.next()).unwrap_or_default();
            }
            rows.extend(found.into_iter().filter(|row| seen.insert(row.place.clone())).map(|row| row.cells));
        }
        let status = context.emit(&KIND, rows, &Summary::new())?;
        unknown.iter().for_each(|warning| context.console.warn(warning));
        next_steps::tell(context.console, &steps);
        Ok(status_of_shown(status, any_known, !unknown.is_empty()))
    }

    /// The rows and dead letters of a message, or the one dead letter with that id, in each service; `None` where no
    /// service knows it.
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
                let arrivals = trace.deduplication.and_then(|known| known.observation_count);
                self.judged(tx, &judge, work, &dead, arrivals).await.map(Some)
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
        let (service, home) =
            (tx.capabilities().service.clone(), tx.capabilities().dead_letter_home().to_owned());
        let rows = work.iter().map(|row| {
            (Place::Row(service.clone(), row.table.name(), row.message_id), Subject::of_row(row, tx))
        });
        let letters = dead.iter().map(|letter| {
            (Place::Letter(home.clone(), letter.dead_letter_id), Subject::of_letter(letter, tx))
        });
        let (places, mut subjects): (Vec<Place>, Vec<Subject<'_>>) = rows.chain(letters).unzip();
        note_guarantees(tx, judge, &mut subjects).await?;
        let messages: Vec<Uuid> = subjects.iter().map(|subject| subject.message_id).collect();
        let deaths = deaths(tx, &messages).await?;
        let explain = |(place, mut subject): (Place, Subject<'_>)| {
            let own = subject.dead_letter_id;
            let before = deaths.before(subject.table, subject.message_id, own, subject.case.signature);
            subject.case = Case { before, deadline, breaker, ..subject.case };
            let home = match &place {
                Place::Row(service, ..) | Place::Letter(service, _) => service.clone(),
            };
            let row = [home.into(), table_name(subject.table).into(), subject.message_id.into(), own.into()];
            Explained { place, cells: cells(row, judge, &subject.case, arrivals) }
        };
        Ok(places.into_iter().zip(subjects).map(explain).collect())
    }
}

fn cells(row: [Cell; 4], judge: &Judge, case: &Case<'_>, arrivals: Option<i32>) -> Vec<Cell> {
    let judgement = judge.judge(case);
    let limits = judge.limits_for(case.message_type);
    let exceptions: Vec<String> = case.exceptions.iter().map(|kind| (*kind).to_owned()).collect();
    let used_up = judgement.as_ref().map(|found| found.attempts_used_up);
    let (verdict, rule, why) = match judgement {
        Some(found) => (found.verdict.name().into(), found.rule.into(), found.why.into()),
        None => (Cell::None, Cell::None, "nothing has failed as far as is known".into()),
    };
    let rules: Vec<Vec<Cell>> = judge.tried(case).into_iter().map(tried_cells).collect();
    let breaker = match case.breaker {
        None => Cell::None,
        Some(Breaker::Closed) => "closed".into(),
        Some(Breaker::HalfOpen) => "half-open".into(),
        Some(Breaker::Open(_)) => "open".into(),
    };
    let [service, table, message_id, dead_letter_id] = row;
    vec![
        service,
        verdict,
        rule,
        why,
        table,
        message_id,
        dead_letter_id,
        case.message_type.map(str::to_owned).into(),
        case.reason.map(|reason| reason.to_string()).into(),
        case.status.map(i32::from).into(),
        if exceptions.is_empty() { Cell::None } else { exceptions.into() },
        case.signature.map(|signature| signature.to_string()).into(),
        case.error.map(first_line).map(str::to_owned).into(),
        case.attempts.into(),
        limits.attempts.into(),
        used_up.into(),
        case.seen().into(),
        limits.same_error.into(),
        limits.after_retries.name().into(),
        arrivals.into(),
        case.deadline.into(),
        breaker,
        if rules.is_empty() { Cell::None } else { Rows { columns: TRIED, rows: rules }.into() },
    ]
}

fn tried_cells(tried: Tried) -> Vec<Cell> {
    let Tried { rule, configured, judgement, about } = tried;
    let (verdict, about) = match judgement {
        Some(found) => (Some(found.verdict.name()), found.why),
        None => (None, about),
    };
    vec![rule.into(), configured.into(), verdict.into(), about.into()]
}

const TRIED: &[Column] = &[
    Column::new("rule", "a rule, in the order in which they are tried, up to the one that decides"),
    Column::new("configured", "whether it is one of the configuration"),
    Column::new("verdict", "what it decided; null where it does not hold"),
    Column::new(
        "about",
        "why it holds, or what it is about; of a rule of the configuration the condition that does not hold",
    )
    .whole(),
];

/// The report of `classify`.
pub static KIND: Kind = Kind {
    name: "classification",
    version: 1,
    doc: "The verdict on one error: of a work row, a dead letter, or a text",
    columns: &[
        Column::service(),
        Column::new("verdict", "retry, compensate, quarantine, probe or page; null where nothing has failed"),
        Column::new("rule", "the rule that decided"),
        Column::new("why", "why it holds, in words"),
        Column::new("table", "the work table of the row, or where the dead letter came from"),
        Column::new("message_id", "the message (event_work_id of a perspective event)"),
        Column::new("dead_letter_id", "the dead letter; null for a work row"),
        Column::new("message_type", "message type; the perspective of a projection"),
        Column::new("failure_reason", "the service's reason"),
        Column::new("status", "the HTTP-like status in the error text"),
        Column::new("exceptions", "the exception types in it, the innermost first"),
        Column::new("signature", "its signature"),
        Column::new("error", "its first line"),
        Column::new("attempts", "how often it was tried; failures of a projection, where they are counted"),
        Column::new("attempts_enough", "so many attempts at a transient error are enough"),
        ATTEMPTS_USED_UP,
        Column::new(
            "seen",
            "how often the message is counted as having failed with this error: the attempts of this row, which keeps only its last error, and those of the message's other dead letters from the same table that have the same signature, also of those that we replayed and the service has deleted since",
        ),
        Column::new("seen_is_poison", "so many times the same error are poison"),
        Column::new("after_retries", "what follows when a transient error is past its deadline"),
        Column::new(
            "observation_count",
            "how often the message arrived, where the service counts it; a duplicate is no failure, so it decides nothing",
        ),
        Column::new("deadline", "when it is too late, where it was given").ahead(),
        Column::new("breaker", "closed, half-open or open, where it was given"),
        Column::nested("rules", "the rules that were tried", TRIED),
    ],
    id: "message_id",
    shape: Shape::Record,
    summary: &[],
};
