//! `whizbang invariant check`: runs the queries, reports violations, and records them as findings.

use std::collections::BTreeMap;
use std::time::{Duration, Instant as Clock};

use clap::Args;
use serde_json::{Value, json};

use super::selection;
use crate::base::instant::Instant;
use crate::base::time_input::parse_duration;
use crate::domain::invariant::{Invariant, InvariantQuery, InvariantVerdict, Violation};
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::output::format::{Cell, Column, ReportKind, ReportShape, Summary};
use crate::session::context::Context;
use crate::session::single_run::SingleRunArgs;
use crate::settings::Origin;
use crate::store::operator::findings::{InvariantCheck, RecordedFinding, unresolved};
use crate::store::service::health::invariants::{self, InvariantOutcome};

/// The timeout for a query, unless the invariant or the user sets one.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(5);
/// How many violations of each invariant are shown.
const MAX_EXAMPLES: usize = 3;

#[derive(Args, Clone, Debug)]
pub struct InvariantCheckArgs {
    /// Check only these invariants
    #[arg(value_name = "NAME")]
    names: Vec<String>,
    /// Repeat the check with this pause between runs, until stopped
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    every: Option<Duration>,
    #[command(flatten)]
    alone: SingleRunArgs,
    /// Show violations without recording findings
    #[arg(long)]
    no_record: bool,
}

impl InvariantCheckArgs {
    /// Checks each invariant of each service in its own transaction, so that a failed query does
    /// not stop the others.
    ///
    /// Exits with 1 if there are unsettled violations, or else with 3 if an invariant could not be
    /// checked.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        context.console.layout().select_columns(&KIND)?;
        let invariants = selection::named(context, &self.names)?;
        let record = !self.no_record;
        let services = services(context, record).await?;
        let mut round = InvariantRound {
            invariants,
            services,
            record,
        };

        match self.every {
            Some(pause) => self.repeat(context, &mut round, pause).await,
            None => round.run(context).await,
        }
    }

    /// Runs rounds until an error occurs or another process holds the lock.
    async fn repeat(
        &self,
        context: &mut Context<'_>,
        round: &mut InvariantRound,
        pause: Duration,
    ) -> Result<ExitStatus> {
        let Some(mut lock) = self.alone.lock(context, &round.locks()).await? else {
            return Ok(ExitStatus::Ok);
        };

        loop {
            let checked = async {
                // A restart of the server releases the lock, and another run may have taken it
                // since.
                if lock.still_held().await.is_err() {
                    let Some(new_lock) = self.alone.lock(context, &round.locks()).await? else {
                        return Ok(None);
                    };
                    lock = new_lock;
                }

                round.run(context).await.map(Some)
            };

            match checked.await {
                Ok(Some(_)) => {}
                Ok(None) => return Ok(ExitStatus::Ok),
                Err(error) if error.status() == ExitStatus::Unavailable => {
                    context
                        .console
                        .warn(&format!("round skipped: {}", error.with_causes()));
                }
                Err(error) => return Err(error),
            }

            tokio::time::sleep(pause).await;
        }
    }
}

async fn services(context: &mut Context<'_>, record: bool) -> Result<Vec<String>> {
    let services = context.store.read_each(async |tx| {
        if record {
            tx.capabilities().require_findings()?;
        }
        Ok(tx.capabilities().service.clone())
    });

    services.await.map_err(|error| match error.status() {
        ExitStatus::Schema if record => {
            error.hint("or use `--no-record` to check without recording findings")
        }
        _ => error,
    })
}

struct InvariantRound {
    invariants: Vec<Invariant>,
    services: Vec<String>,
    record: bool,
}

/// The result of checking one invariant in one service.
pub struct InvariantResult {
    invariant: Invariant,
    service: String,
    verdict: InvariantVerdict,
    answer: Option<InvariantOutcome>,
    error: Option<Error>,
    elapsed: Duration,
    /// `None` if nothing was recorded.
    recorded: Option<Vec<RecordedFinding>>,
}

impl InvariantRound {
    /// One lock per service and invariant, so that overlapping runs exclude each other.
    fn locks(&self) -> Vec<String> {
        let mut locks = Vec::new();
        for service in &self.services {
            for invariant in &self.invariants {
                locks.push(format!("invariant check {service} {}", invariant.name));
            }
        }
        locks
    }

    async fn run(&mut self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let mut results = Vec::new();
        let mut record = self.record;
        for service in &self.services {
            for invariant in &self.invariants {
                let mut result = check(context, invariant, service).await?;
                if record {
                    record = result.record(context).await?;
                }
                results.push(result);
            }
        }

        let status = report(context, &results, record)?;
        self.record = record;
        Ok(status)
    }
}

async fn check(
    context: &mut Context<'_>,
    invariant: &Invariant,
    service: &str,
) -> Result<InvariantResult> {
    let statement = &context.settings.statement_timeout;
    let timeout = if statement.origin == Origin::Default {
        DEFAULT_TIMEOUT
    } else {
        statement.value
    };

    let start = Clock::now();
    let answer = context
        .store
        .read_service(service, async |tx| {
            invariants::check(tx, invariant, timeout).await
        })
        .await;

    let result = |verdict, answer, error| InvariantResult {
        invariant: invariant.clone(),
        service: service.to_owned(),
        verdict,
        answer,
        error,
        elapsed: start.elapsed(),
        recorded: None,
    };

    match answer {
        Ok(Some(answer)) if answer.violations.is_empty() => {
            Ok(result(InvariantVerdict::Holds, Some(answer), None))
        }
        Ok(Some(answer)) => Ok(result(InvariantVerdict::Violated, Some(answer), None)),
        Ok(None) => Ok(result(InvariantVerdict::NotApplicable, None, None)),
        Err(error) => {
            // The query may have killed only its own session. Give up only if the server itself is
            // gone.
            if error.status() == ExitStatus::Unavailable
                && context
                    .store
                    .read_service(service, async |_| Ok(()))
                    .await
                    .is_err()
            {
                return Err(error);
            }

            Ok(result(InvariantVerdict::Unknown, None, Some(error)))
        }
    }
}

/// Checks an invariant, records the findings, and returns the unsettled violations.
///
/// The inner error means that the query failed. The outer one means that the database is gone or
/// cannot store findings.
pub(in crate::commands) async fn violations(
    context: &mut Context<'_>,
    invariant: &Invariant,
    service: &str,
) -> Result<Result<Vec<Violation>>> {
    let mut result = check(context, invariant, service).await?;
    result.record(context).await?;
    if let Some(error) = result.error {
        return Ok(Err(error));
    }

    let recorded = result.recorded.unwrap_or_default();
    let found = result
        .answer
        .map(|answer| answer.violations)
        .unwrap_or_default();
    Ok(Ok(unresolved(found, &recorded)))
}

impl InvariantResult {
    fn violations(&self) -> &[Violation] {
        self.answer
            .as_ref()
            .map_or(&[], |answer| &answer.violations)
    }

    /// Records the findings. Returns false, after a warning, if this role may not write or the
    /// server is read-only.
    async fn record(&mut self, context: &mut Context<'_>) -> Result<bool> {
        if self.verdict == InvariantVerdict::NotApplicable {
            return Ok(true);
        }

        let at = self.answer.as_ref().map(|answer| answer.at);
        let Some(at) = at.or(context.store.server_now()) else {
            return Ok(true);
        };

        let error = self.error.as_ref().map(Error::with_causes);
        let checked = InvariantCheck {
            invariant: &self.invariant,
            verdict: self.verdict,
            violations: self.violations(),
            complete: self.answer.as_ref().is_some_and(|answer| answer.complete),
            at,
            error: error.as_deref(),
        };

        match context.store.record_check(&self.service, &checked).await {
            Ok(recorded) => {
                self.recorded = Some(recorded);
                Ok(true)
            }
            Err(error) if error.status() == ExitStatus::Forbidden => {
                context.console.warn(&format!(
                    "findings were not recorded: {}",
                    error.with_causes()
                ));
                Ok(false)
            }
            Err(error) => Err(error),
        }
    }

    fn count(&self, matches: impl Fn(&RecordedFinding) -> bool) -> Cell {
        match &self.recorded {
            Some(recorded) => number(recorded.iter().filter(|finding| matches(finding)).count()),
            None => Cell::None,
        }
    }

    /// The number of unresolved violations.
    fn open(&self) -> usize {
        let resolved = self
            .recorded
            .iter()
            .flatten()
            .filter(|finding| is_resolved(finding))
            .count();
        self.violations().len().saturating_sub(resolved)
    }

    fn keys(&self) -> Vec<String> {
        self.violations()
            .iter()
            .map(|violation| violation.key.clone())
            .collect()
    }

    fn checked_at(&self) -> Option<Instant> {
        self.answer.as_ref().map(|answer| answer.at)
    }

    /// The reason why the check failed, or a few violations, unresolved ones first.
    fn notes(&self) -> Vec<String> {
        if let Some(error) = &self.error {
            return vec![format!("unknown: {}", error.with_causes())];
        }

        let findings: BTreeMap<&str, &RecordedFinding> = self
            .recorded
            .iter()
            .flatten()
            .map(|finding| (finding.key.as_str(), finding))
            .collect();
        let was_resolved = |violation: &Violation| {
            findings
                .get(violation.key.as_str())
                .is_some_and(|finding| is_resolved(finding))
        };
        let mut violations: Vec<&Violation> = self.violations().iter().collect();
        violations.sort_by_key(|violation| was_resolved(violation));

        let mut notes = Vec::new();
        for violation in violations.iter().take(MAX_EXAMPLES) {
            let mut note = format!("{}: {}", violation.key, format_details(&violation.details));
            if let InvariantQuery::BuiltIn(built_in) = self.invariant.query {
                let remedy = built_in.remedy(&violation.key, &self.service);
                note.push_str(&format!("; {remedy}"));
            }
            if was_resolved(violation) {
                note.push_str(" (resolved)");
            }
            notes.push(note);
        }

        let more = violations.len().saturating_sub(MAX_EXAMPLES);
        if more > 0 {
            notes.push(format!("and {more} more"));
        }
        if self.answer.as_ref().is_some_and(|answer| !answer.complete) {
            notes.push("more violations exist but were not read".to_owned());
        }

        notes
    }

    fn count_changes(&self, change: &str) -> Cell {
        self.count(|finding| finding.change.as_deref() == Some(change))
    }

    fn violation_count(&self) -> Cell {
        match self.verdict {
            InvariantVerdict::Holds | InvariantVerdict::Violated => number(self.violations().len()),
            InvariantVerdict::Unknown | InvariantVerdict::NotApplicable => Cell::None,
        }
    }
}

fn is_resolved(finding: &RecordedFinding) -> bool {
    finding.state == "resolved"
}

/// Formats the details of one or more rows as `state: SHIPPED, paid: -`.
fn format_details(details: &Value) -> String {
    match details {
        Value::Object(columns) => {
            let columns: Vec<String> = columns
                .iter()
                .map(|(name, value)| format!("{name}: {}", format_value(value)))
                .collect();
            columns.join(", ")
        }
        Value::Array(rows) => rows
            .iter()
            .map(format_details)
            .collect::<Vec<_>>()
            .join(" | "),
        other => format_value(other),
    }
}

fn format_value(value: &Value) -> String {
    match value {
        Value::Null => "-".to_owned(),
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}

fn number(count: usize) -> Cell {
    Cell::Int(i64::try_from(count).unwrap_or(i64::MAX))
}

fn report(
    context: &mut Context<'_>,
    results: &[InvariantResult],
    record: bool,
) -> Result<ExitStatus> {
    let count = |verdict| {
        results
            .iter()
            .filter(|result| result.verdict == verdict)
            .count()
    };
    let holds = count(InvariantVerdict::Holds);
    let violated = count(InvariantVerdict::Violated);
    let unknown = count(InvariantVerdict::Unknown);
    let open: usize = results.iter().map(InvariantResult::open).sum();

    let summary: Summary = [
        ("holds", json!(holds)),
        ("violated", json!(violated)),
        ("unknown", json!(unknown)),
        (
            "not_applicable",
            json!(count(InvariantVerdict::NotApplicable)),
        ),
        ("open", json!(open)),
        ("recorded", json!(record)),
    ]
    .into_iter()
    .map(|(key, value)| (key.to_owned(), value))
    .collect();
    context.emit(&KIND, results, &summary)?;

    context.console.note(&format!(
        "invariants: {holds} passed, {violated} violated, {unknown} could not be checked"
    ));
    if open > 0 && record {
        context.next_step(
            "to see all open findings",
            &command!("finding list --state open"),
        );
    }

    Ok(match (open, unknown) {
        (0, 0) => ExitStatus::Ok,
        (0, _) => ExitStatus::Partial,
        _ => ExitStatus::Failed,
    })
}

pub static KIND: ReportKind<InvariantResult> = ReportKind {
    name: "invariant-checks",
    version: 1,
    doc: "The result of checking one invariant",
    columns: &[
        Column::service().with_cell(|check| check.service.clone().into()),
        Column::new("invariant", "invariant name")
            .with_cell(|check| check.invariant.name.clone().into()),
        Column::new(
            "verdict",
            "holds, violated, unknown (the query did not finish) or not-applicable (this schema \
             lacks the feature being checked)",
        )
        .with_cell(|check| check.verdict.name().into()),
        Column::new("severity", "warning or critical")
            .with_cell(|check| check.invariant.severity.name().into()),
        Column::new("violations", "number of violations; null if unknown")
            .align_right()
            .with_cell(|check| check.violation_count()),
        Column::new(
            "opened",
            "number of new findings; null if nothing was recorded",
        )
        .align_right()
        .low_priority()
        .with_cell(|check| check.count_changes("opened")),
        Column::new(
            "reopened",
            "number of closed or resolved findings that recurred or changed",
        )
        .align_right()
        .low_priority()
        .with_cell(|check| check.count_changes("reopened")),
        Column::new("closed", "number of findings that no longer occur")
            .align_right()
            .low_priority()
            .with_cell(|check| check.count_changes("closed")),
        Column::new(
            "resolved",
            "number of violations resolved by an operator and unchanged since",
        )
        .align_right()
        .wide_only()
        .with_cell(|check| check.count(is_resolved)),
        Column::new("repair", "compensate, probe-and-complete or human")
            .wide_only()
            .with_cell(|check| check.invariant.repair.name().into()),
        Column::new("saga", "the related saga")
            .wide_only()
            .with_cell(|check| check.invariant.saga.clone().into()),
        Column::new(
            "complete",
            "whether all violations were read; findings are only closed after a complete check",
        )
        .wide_only()
        .with_cell(|check| check.answer.as_ref().map(|answer| answer.complete).into()),
        Column::new("elapsed", "query duration")
            .wide_only()
            .with_cell(|check| check.elapsed.into()),
        Column::new("checked_at", "when it was checked, by the server's clock")
            .wide_only()
            .with_cell(|check| check.checked_at().into()),
        Column::new("error", "why the check has no result")
            .wide_only()
            .with_cell(|check| check.error.as_ref().map(Error::with_causes).into()),
        Column::new("keys", "keys of all violations")
            .wide_only()
            .with_cell(|check| Cell::List(check.keys())),
        Column::new(
            "notes",
            "the first few violations with suggested fixes, or why the check has no result",
        )
        .with_cell(|check| check.notes().into()),
    ],
    id: "invariant",
    shape: ReportShape::Advice,
    summary: &[
        ("holds", "invariants that hold"),
        ("violated", "invariants that are violated"),
        ("unknown", "invariants that could not be checked"),
        (
            "not_applicable",
            "invariants that do not apply to this schema",
        ),
        ("open", "violations that have not been resolved"),
        ("recorded", "whether findings were recorded"),
    ],
};
