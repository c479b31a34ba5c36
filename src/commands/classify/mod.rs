//! `whizbang classify`: recommends how to handle an error, and names the rule that matched.

mod screen;

use std::collections::BTreeSet;
use std::io::Read;
use std::sync::Arc;

use clap::{Args, ValueEnum};
use uuid::Uuid;

use super::message::show::fetch_operation_message_ids;
use crate::base::ids::IdSpace;
use crate::base::instant::Instant;
use crate::base::text::first_chars;
use crate::base::time_input::parse_time;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::error_text::MAX_CHARS_READ;
use crate::domain::failure_reason::FailureReason;
use crate::domain::judgement::{
    CircuitBreaker, FailureCase, Judge, Judgement, JudgementLimits, TriedRule,
};
use crate::domain::work_row::WorkRow;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::at_least::at_least;
use crate::flags::ids::{IdArgs, lookup_status, parse_id_argument};
use crate::flags::named_value::NamedValueParser;
use crate::input::unicode::SAVE_AS_UTF8_HINT;
use crate::invocation::suggest::command;
use crate::output::format::{
    Cell, Column, Field, NestedRows, NextStep, ReportKind, ReportShape, Summary, fields,
};
use crate::reporting::error_cells::first_line_cell;
use crate::reporting::other_ids;
use crate::reporting::verdicts::{
    ATTEMPTS_USED_UP, CAUSE, attempts_used_up_cell, cause_cell, rule_cell,
};
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::filters::row_verdicts::{
    JudgedRow, fetch_past_failures, mark_at_most_once,
};
use crate::store::service::messages;

/// The maximum number of bytes to read from standard input.
const MAX_INPUT_BYTES: u64 = 16 * 1024 * 1024;

#[derive(Args, Clone, Debug)]
pub struct ClassifyArgs {
    /// IDs of messages, dead letters, events or operations; `-` reads them from standard input, one
    /// per line
    #[arg(
        value_name = "ID",
        value_parser = parse_id_argument,
        required_unless_present = "stdin",
        conflicts_with = "stdin"
    )]
    ids: Vec<String>,
    /// Classify error text from standard input, without connecting to a database
    #[arg(long)]
    stdin: bool,
    #[command(flatten)]
    facts: ErrorFactsArgs,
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
struct ErrorFactsArgs {
    /// Failure reason reported by the service, by name or number
    #[arg(
        long,
        value_name = "REASON",
        requires = "stdin",
        value_parser = NamedValueParser::<FailureReason>::new(FailureReason::names()),
        hide_possible_values = true
    )]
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

/// The parsed values of `--deadline`, `--breaker` and `--breaker-until`.
struct RetryConstraints {
    deadline: Option<Instant>,
    breaker: Option<CircuitBreaker>,
}

struct ClassifiedMessage {
    location: MessageLocation,
    classification: ClassificationRow,
}

/// Identifies the work row or dead letter that was judged.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum MessageLocation {
    WorkRow {
        service: String,
        table: &'static str,
        id: Uuid,
    },
    DeadLetter {
        service: String,
        id: Uuid,
    },
}

impl MessageLocation {
    fn service(&self) -> &str {
        match self {
            Self::WorkRow { service, .. } | Self::DeadLetter { service, .. } => service,
        }
    }

    /// Suggests the command that shows what happens to the message next.
    fn next_step(&self) -> NextStep {
        let (label, command) = match self {
            Self::WorkRow { id, .. } => (
                "see what happens to it next",
                command!("stream blocked {id}"),
            ),
            Self::DeadLetter { id, .. } => {
                ("see what a replay would do", command!("dlq show {id}"))
            }
        };
        NextStep::new(&command.for_service(self.service()), label)
    }
}

impl ClassifyArgs {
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

        context.settings.judge.require("how to classify errors")?;

        // Reject a malformed time before any work is done. Only the syntax matters here, so any
        // clock will do.
        self.parse_constraints(Instant::from_unix_micros(0))?;

        if self.stdin {
            self.classify_stdin(context)
        } else {
            self.classify_ids(context).await
        }
    }

    fn parse_constraints(&self, now: Instant) -> Result<RetryConstraints> {
        let parse_flag = |flag: &str, text: &Option<String>| {
            text.as_deref()
                .map(|text| parse_time(text, now))
                .transpose()
                .map_err(|problem| Error::usage(format!("{flag}: {problem}")))
        };

        let until = parse_flag("--breaker-until", &self.breaker_until)?;
        let breaker = match self.breaker {
            None if until.is_none() => None,
            Some(BreakerState::Closed) => Some(CircuitBreaker::Closed),
            Some(BreakerState::HalfOpen) => Some(CircuitBreaker::HalfOpen),
            _ => Some(CircuitBreaker::Open(until)),
        };

        let deadline = parse_flag("--deadline", &self.deadline)?;
        Ok(RetryConstraints { deadline, breaker })
    }

    fn classify_stdin(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let mut bytes = Vec::new();
        context
            .console
            .stdin()
            .take(MAX_INPUT_BYTES)
            .read_to_end(&mut bytes)
            .map_err(|error| {
                Error::new(ExitStatus::Failed, "could not read standard input").because(error)
            })?;

        let (text, ..) = encoding_rs::UTF_8.decode(&bytes);
        if text.contains('\0') {
            return Err(Error::usage("standard input isn't text").hint(SAVE_AS_UTF8_HINT));
        }

        let error = first_chars(&text, MAX_CHARS_READ);
        let RetryConstraints { deadline, breaker } = self.parse_constraints(context.now())?;
        let case = FailureCase {
            message_type: self.facts.message_type.as_deref(),
            reason: self.facts.failure_reason,
            attempts: self.facts.attempts,
            earlier_attempts: self.facts.seen_before.unwrap_or_default().into(),
            deadline,
            breaker,
            // The user is asking about an error, so assume that something has failed.
            is_dead_lettered: true,
            ..FailureCase::from_error(Some(error), context.now())
        };

        if case.error.is_none() && case.reason.is_none() {
            return Err(Error::usage("no error text on standard input")
                .hint("pipe in the error text, or pass --failure-reason"));
        }

        if error.len() < text.len() {
            context
                .console
                .note("Only the first 20,000 characters of the error were classified.");
        }

        let row = ClassificationRow::new(context.settings.judge.or_default(), &case);
        print(context, &[row])
    }

    async fn classify_ids(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let ids = IdArgs {
            ids: self.ids.clone(),
        };
        let input = ids.read_for_lookup(context.console)?;
        let mut warnings: Vec<String> = input
            .malformed
            .iter()
            .map(|word| format!("'{word}' is not a valid ID"))
            .collect();
        let mut rows = Vec::new();
        let mut seen = BTreeSet::new();
        let mut any_found = false;
        let mut steps: Vec<NextStep> = Vec::new();

        for id in input.ids {
            let Some(classified) = self.classify_id(context, id).await? else {
                warnings.push(other_ids::explain(context, id).await?);
                continue;
            };

            any_found = true;
            if classified.is_empty() {
                context.console.note(&format!(
                    "There is nothing to classify, because {id} is neither queued nor \
                     dead-lettered."
                ));
            }

            if steps.is_empty()
                && let Some(first) = classified.first()
            {
                steps.push(first.location.next_step());
            }
            for message in classified {
                if seen.insert(message.location) {
                    rows.push(message.classification);
                }
            }
        }

        let status = print(context, &rows)?;
        for warning in &warnings {
            context.console.warn(warning);
        }
        context.console.suggest(steps);
        Ok(lookup_status(status, any_found, !warnings.is_empty()))
    }

    /// Classifies the message with this id, or else the messages of the operation with this id.
    async fn classify_id(
        &self,
        context: &mut Context<'_>,
        id: Uuid,
    ) -> Result<Option<Vec<ClassifiedMessage>>> {
        let mut classified = self.classify_message(context, id).await?;
        if classified.is_none() {
            for message_id in fetch_operation_message_ids(context, id).await? {
                if let Some(messages) = self.classify_message(context, message_id).await? {
                    classified.get_or_insert_default().extend(messages);
                }
            }
        }
        Ok(classified)
    }

    /// Judges a message's work rows and dead letters, or the one dead letter with this id, in each
    /// service.
    ///
    /// Returns `None` if no service knows the id.
    async fn classify_message(
        &self,
        context: &mut Context<'_>,
        id: Uuid,
    ) -> Result<Option<Vec<ClassifiedMessage>>> {
        let judge = Arc::clone(context.settings.judge.or_default());
        let per_service = context
            .store
            .read_each(async |tx| self.classify_in_service(tx, &judge, id).await)
            .await?;
        context.update_layout();

        if per_service.iter().all(Option::is_none) {
            return Ok(None);
        }
        Ok(Some(per_service.into_iter().flatten().flatten().collect()))
    }

    async fn classify_in_service(
        &self,
        tx: &mut ReadTx<'_>,
        judge: &Judge,
        id: Uuid,
    ) -> Result<Option<Vec<ClassifiedMessage>>> {
        let trace = messages::trace(tx, id).await?;
        if !trace.is_found() {
            return Ok(None);
        }

        let letters = trace
            .dead_letters
            .iter()
            .map(|incarnation| &incarnation.letter);
        let (work_rows, dead_letters): (&[WorkRow], Vec<&DeadLetter>) =
            match letters.clone().find(|letter| letter.dead_letter_id == id) {
                Some(letter) => (&[], vec![letter]),
                None => (&trace.work_rows, letters.collect()),
            };
        let observation_count = trace
            .deduplication
            .and_then(|entry| entry.observation_count);

        self.judge_all(tx, judge, work_rows, &dead_letters, observation_count)
            .await
            .map(Some)
    }

    async fn judge_all(
        &self,
        tx: &mut ReadTx<'_>,
        judge: &Judge,
        work_rows: &[WorkRow],
        dead_letters: &[&DeadLetter],
        observation_count: Option<i32>,
    ) -> Result<Vec<ClassifiedMessage>> {
        let RetryConstraints { deadline, breaker } = self.parse_constraints(tx.now())?;

        let mut locations = Vec::new();
        let mut subjects = Vec::new();
        for row in work_rows {
            locations.push(MessageLocation::WorkRow {
                service: tx.capabilities().service.clone(),
                table: row.table.name(),
                id: row.message_id,
            });
            subjects.push(JudgedRow::from_work_row(row, tx));
        }
        for letter in dead_letters {
            locations.push(MessageLocation::DeadLetter {
                service: tx.capabilities().dead_letter_schema().to_owned(),
                id: letter.dead_letter_id,
            });
            subjects.push(JudgedRow::from_dead_letter(letter, tx));
        }
        mark_at_most_once(tx, judge, &mut subjects).await?;

        let message_ids: Vec<Uuid> = subjects.iter().map(|subject| subject.message_id).collect();
        let failure_history = fetch_past_failures(tx, &message_ids).await?;

        let mut classified = Vec::new();
        for (location, subject) in locations.into_iter().zip(subjects) {
            let earlier_attempts = failure_history.earlier_tries(
                &subject.table,
                subject.message_id,
                subject.dead_letter_id,
                subject.case.signature,
            );
            let case = FailureCase {
                earlier_attempts,
                deadline,
                breaker,
                ..subject.case
            };
            let classification = ClassificationRow {
                service: Some(location.service().to_owned()),
                table: Some(subject.table.short_name().to_owned()),
                message_id: Some(subject.message_id),
                dead_letter_id: subject.dead_letter_id,
                observation_count,
                ..ClassificationRow::new(judge, &case)
            };
            classified.push(ClassifiedMessage {
                location,
                classification,
            });
        }
        Ok(classified)
    }
}

fn print(context: &mut Context<'_>, rows: &[ClassificationRow]) -> Result<ExitStatus> {
    for row in rows {
        match row.dead_letter_id {
            Some(id) => context.console.abbreviate(IdSpace::DeadLetters, [id]),
            None => context
                .console
                .abbreviate(IdSpace::Messages, row.message_id),
        }
    }
    context.show_or_emit(&KIND, rows, &Summary::new(), |layout| {
        screen::draw(rows, layout)
    })
}

/// The verdict on one error, with the facts that it is based on.
pub struct ClassificationRow {
    service: Option<String>,
    table: Option<String>,
    message_id: Option<Uuid>,
    dead_letter_id: Option<Uuid>,
    observation_count: Option<i32>,
    judgement: Option<Judgement>,
    limits: JudgementLimits,
    rules: Vec<TriedRule>,
    message_type: Option<String>,
    reason: Option<FailureReason>,
    status: Option<u16>,
    exceptions: Vec<String>,
    signature: Option<String>,
    /// The words of the error that show a rejection.
    rejection: Option<String>,
    error: Option<String>,
    attempts: Option<i32>,
    same_error_count: Option<i64>,
    deadline: Option<Instant>,
    breaker: Option<CircuitBreaker>,
}

impl ClassificationRow {
    /// Judges a case. The fields that describe a stored message stay empty.
    fn new(judge: &Judge, case: &FailureCase<'_>) -> Self {
        Self {
            service: None,
            table: None,
            message_id: None,
            dead_letter_id: None,
            observation_count: None,
            judgement: judge.judge(case),
            limits: judge.limits_for(case.message_type),
            rules: judge.tried_rules(case),
            message_type: case.message_type.map(str::to_owned),
            reason: case.reason,
            status: case.status,
            exceptions: case
                .exception_types
                .iter()
                .map(|kind| (*kind).to_owned())
                .collect(),
            signature: case.signature.map(|signature| signature.to_string()),
            rejection: case.quote_rejection().map(str::to_owned),
            error: case.error.map(str::to_owned),
            attempts: case.attempts,
            same_error_count: case.same_error_count(),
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

fn breaker_name(breaker: CircuitBreaker) -> &'static str {
    match breaker {
        CircuitBreaker::Closed => "closed",
        CircuitBreaker::HalfOpen => "half-open",
        CircuitBreaker::Open(_) => "open",
    }
}

fn verdict_name_cell(judgement: Option<&Judgement>) -> Cell {
    judgement.map(|judgement| judgement.verdict.name()).into()
}

fn rule_explanation(tried: &TriedRule) -> &str {
    match &tried.judgement {
        Some(judgement) => &judgement.why,
        None => &tried.description,
    }
}

fn exceptions_cell(row: &ClassificationRow) -> Cell {
    if row.exceptions.is_empty() {
        Cell::None
    } else {
        row.exceptions.clone().into()
    }
}

fn rules_cell(row: &ClassificationRow) -> Cell {
    if row.rules.is_empty() {
        Cell::None
    } else {
        NestedRows::new(TRIED_RULE_COLUMNS, &row.rules).into()
    }
}

const TRIED_RULE_COLUMNS: &[Field<TriedRule>] = &fields!(|tried| {
    /// rule name; rules are listed in evaluation order, up to the one that matched
    rule,
    /// whether the rule comes from the configuration
    configured: tried.is_configured,
    /// the rule's verdict; null if it did not match
    verdict: verdict_name_cell(tried.judgement.as_ref()),
    /// why the rule matched, or what it covers; for a configured rule, the condition that did not
    /// match
    [no_truncate] about: rule_explanation(tried),
});

pub static KIND: ReportKind<ClassificationRow> = ReportKind {
    name: "classification",
    version: 1,
    doc: "The verdict for one error from a work row, a dead letter or standard input",
    columns: &fields!(|row| {
        Column::SERVICE: row.service,
        /// retry, compensate, quarantine, probe or page; null if nothing has failed
        verdict: verdict_name_cell(row.judgement.as_ref()),
        /// the rule that matched
        rule: rule_cell(row.judgement.as_ref()),
        /// why the rule matched
        why: row.why(),
        /// the row's work table, or the dead letter's source table
        table,
        /// message ID (event_work_id for a perspective event)
        message_id,
        /// dead letter ID; null for a work row
        dead_letter_id,
        /// message type, or the perspective name for a projection
        message_type,
        /// failure reason reported by the service
        failure_reason: row.reason.map(|reason| reason.to_string()),
        /// the HTTP-like status in the error text
        status: row.status.map(i32::from),
        /// exception types in the error text, innermost first
        exceptions: exceptions_cell(row),
        /// error signature
        signature,
        /// first line of the error
        error: first_line_cell(row.error.as_deref()),
        /// number of attempts; for a projection, the number of failures, if tracked
        attempts,
        /// maximum attempts for a transient error
        attempts_enough: row.limits.attempts,
        ATTEMPTS_USED_UP: attempts_used_up_cell(row.judgement.as_ref()),
        /// number of failures attributed to this error. Counts this row's attempts (a row keeps
        /// only its last error) and those of the message's other dead letters with the same table
        /// and signature, even if whizbang replayed them and the service has since deleted them
        seen: row.same_error_count,
        /// number of identical failures at which a message counts as poison
        seen_is_poison: row.limits.same_error,
        /// what to do when a transient error is past its deadline
        after_retries: row.limits.after_retries.name(),
        /// number of times the message was received, if the service tracks it; duplicates are not
        /// failures and don't affect the verdict
        observation_count,
        /// the deadline, if specified
        [future_time] deadline,
        /// closed, half-open or open, if specified
        breaker: row.breaker.map(breaker_name),
        /// the rules that were evaluated
        [rows_of(&TRIED_RULE_COLUMNS)] rules: rules_cell(row),
        CAUSE: cause_cell(row.judgement.as_ref()),
    }),
    id: "message_id",
    shape: ReportShape::Record,
    summary: &[],
};
