//! `whizbang invariant check`: runs the queries, reports violations, and records them as findings.

mod screen;

use std::collections::BTreeMap;
use std::time::Duration;

use clap::Args;
use serde_json::json;

use super::details::describe_details;
use super::selection;
use crate::base::ids::IdSpace;
use crate::base::instant::Instant;
use crate::base::text::counted;
use crate::base::time_input::parse_duration;
use crate::domain::invariant::{
    Invariant, InvariantQuery, InvariantVerdict, Violation, ViolationRemedy,
};
use crate::domain::runbook::StepNews;
use crate::error::{Error, ExitStatus, Result};
use crate::jobs::report_news;
use crate::output::format::{Cell, Column, ReportKind, ReportShape, Summary, fields};
use crate::sagas::findings::FindingScope;
use crate::session::context::Context;
use crate::session::single_run::SingleRunArgs;
use crate::settings::Origin;
use crate::store::operator::findings::without_resolved_earlier;
use crate::store::operator::findings::{
    CheckCoverage, InvariantCheck, RecordedFinding, without_resolved,
};
use crate::store::service::health::invariants::{self, InvariantOutcome};
use crate::store::{CommitMode, ReadTx, describe_without_values};

/// The timeout for a query, unless the invariant or the user sets one.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(5);
/// The number of violations that are shown for each invariant.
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
    /// Exits with 1 if there are unresolved violations, or else with 3 if an invariant could not be
    /// checked.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        // Validate `--columns` before connecting.
        context.console.layout().select_columns(&KIND)?;
        let invariants = selection::select_by_name(context, &self.names)?;
        let should_record = !self.no_record;
        let services = fetch_services(context, should_record).await?;
        let mut round = InvariantRound {
            invariants,
            services,
            should_record,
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
        let Some(mut lock) = self.alone.lock(context, &round.lock_names()).await? else {
            return Ok(ExitStatus::Ok);
        };

        loop {
            // Yields `None` if the lock was lost to another process.
            let next_round = async {
                // A restart of the server releases the lock, and another run may have taken it
                // since.
                if lock.ensure_held().await.is_err() {
                    let Some(new_lock) = self.alone.lock(context, &round.lock_names()).await?
                    else {
                        return Ok(None);
                    };
                    lock = new_lock;
                }

                round.run(context).await.map(Some)
            };

            match next_round.await {
                Ok(Some(_)) => context.console.print_next_steps(),
                Ok(None) => return Ok(ExitStatus::Ok),
                Err(error) if error.status() == ExitStatus::Unavailable => {
                    context
                        .console
                        .warn(&format!("round skipped: {}", error.message_with_causes()));
                }
                Err(error) => return Err(error),
            }

            tokio::time::sleep(pause).await;
        }
    }
}

async fn fetch_services(context: &mut Context<'_>, should_record: bool) -> Result<Vec<String>> {
    let services = context.store.read_each(async |tx| {
        if should_record {
            tx.capabilities().require_audit_log()?;
        }
        Ok(tx.capabilities().service.clone())
    });

    services.await.map_err(|error| match error.status() {
        ExitStatus::Schema if should_record => {
            error.hint("or use `--no-record` to check without recording findings")
        }
        _ => error,
    })
}

/// One pass over all selected invariants in all services.
struct InvariantRound {
    invariants: Vec<Invariant>,
    services: Vec<String>,
    should_record: bool,
}

/// The result of checking one invariant in one service.
pub struct InvariantResult {
    invariant: Invariant,
    service: String,
    verdict: InvariantVerdict,
    outcome: Option<InvariantOutcome>,
    error: Option<Error>,
    elapsed: Duration,
    /// `None` if nothing was recorded.
    recorded: Option<Vec<RecordedFinding>>,
}

impl InvariantRound {
    /// Returns one lock name per service and invariant, so overlapping runs exclude each other.
    fn lock_names(&self) -> Vec<String> {
        let mut lock_names = Vec::new();
        for service in &self.services {
            for invariant in &self.invariants {
                lock_names.push(format!("invariant check {service} {}", invariant.name));
            }
        }
        lock_names
    }

    async fn run(&mut self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let mut results = Vec::new();
        let mut should_record = self.should_record;
        for service in &self.services {
            for invariant in &self.invariants {
                let mut result = check_invariant(context, invariant, service).await?;
                if should_record {
                    should_record = result.try_record(context).await?;
                }
                results.push(result);
            }
        }

        let status = print_results(context, &results, should_record)?;
        self.should_record = should_record;
        Ok(status)
    }
}

/// Runs an invariant's query, and records nothing. Returns `None` if it doesn't apply to the
/// service.
pub async fn run_query(
    context: &mut Context<'_>,
    invariant: &Invariant,
    service: &str,
) -> Result<Option<InvariantOutcome>> {
    let timeout_setting = &context.settings.statement_timeout;
    let timeout = if timeout_setting.origin == Origin::Default {
        DEFAULT_TIMEOUT
    } else {
        timeout_setting.value
    };

    let read = async |tx: &mut ReadTx<'_>| invariants::check(tx, invariant, timeout).await;
    context.store.read_service(service, read).await
}

async fn check_invariant(
    context: &mut Context<'_>,
    invariant: &Invariant,
    service: &str,
) -> Result<InvariantResult> {
    let start = std::time::Instant::now();
    let outcome = run_query(context, invariant, service).await;

    let make_result = |verdict, outcome, error| InvariantResult {
        invariant: invariant.clone(),
        service: service.to_owned(),
        verdict,
        outcome,
        error,
        elapsed: start.elapsed(),
        recorded: None,
    };

    match outcome {
        Ok(Some(outcome)) if outcome.violations.is_empty() => {
            Ok(make_result(InvariantVerdict::Holds, Some(outcome), None))
        }
        Ok(Some(outcome)) => Ok(make_result(InvariantVerdict::Violated, Some(outcome), None)),
        Ok(None) => Ok(make_result(InvariantVerdict::NotApplicable, None, None)),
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

            Ok(make_result(InvariantVerdict::Unknown, None, Some(error)))
        }
    }
}

/// Checks an invariant, records the findings except in a dry run, and returns the unresolved
/// violations.
///
/// The inner error means that the query failed. The outer one means that the database is gone or
/// cannot store findings.
pub async fn check_and_record(
    context: &mut Context<'_>,
    invariant: &Invariant,
    scope: FindingScope<'_>,
) -> Result<Result<Vec<Violation>>> {
    let mut result = check_invariant(context, invariant, scope.service).await?;
    if scope.mode == CommitMode::Apply {
        result.try_record(context).await?;
    }
    if let Some(error) = result.error {
        return Ok(Err(error));
    }

    let recorded = result.recorded.unwrap_or_default();
    let violations = result
        .outcome
        .map(|outcome| outcome.violations)
        .unwrap_or_default();
    Ok(Ok(match scope.mode {
        CommitMode::Apply => without_resolved(violations, &recorded),
        CommitMode::DryRun => {
            let name = &invariant.name;
            let read =
                async |tx: &mut ReadTx<'_>| without_resolved_earlier(tx, name, violations).await;
            context.store.read(read).await?
        }
    }))
}

impl InvariantResult {
    fn violations(&self) -> &[Violation] {
        self.outcome
            .as_ref()
            .map_or(&[], |outcome| &outcome.violations)
    }

    /// Records the findings, and returns whether later results can be recorded too.
    ///
    /// Warns and returns `false` if this role may not write or the server is read-only.
    async fn try_record(&mut self, context: &mut Context<'_>) -> Result<bool> {
        if self.verdict == InvariantVerdict::NotApplicable {
            return Ok(true);
        }

        let at = self.outcome.as_ref().map(|outcome| outcome.checked_at);
        let Some(at) = at.or(context.store.server_now()) else {
            return Ok(true);
        };

        let error = self.error.as_ref().map(Error::message_with_causes);
        let check = InvariantCheck {
            invariant: &self.invariant,
            verdict: self.verdict,
            violations: self.violations(),
            coverage: CheckCoverage::All,
            is_complete: self
                .outcome
                .as_ref()
                .is_some_and(|outcome| outcome.is_complete),
            checked_at: at,
            error: error.as_deref(),
        };

        match context.store.record_check(&self.service, &check).await {
            Ok(recorded) => {
                self.recorded = Some(recorded);
                Ok(true)
            }
            Err(error) if error.status() == ExitStatus::Forbidden => {
                context.console.warn(&format!(
                    "findings were not recorded: {}",
                    error.message_with_causes()
                ));
                Ok(false)
            }
            Err(error) => Err(error),
        }
    }

    fn count_findings(&self, matches: impl Fn(&RecordedFinding) -> bool) -> Cell {
        match &self.recorded {
            Some(recorded) => {
                count_cell(recorded.iter().filter(|finding| matches(finding)).count())
            }
            None => Cell::None,
        }
    }

    fn unresolved_count(&self) -> usize {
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
        self.outcome.as_ref().map(|outcome| outcome.checked_at)
    }

    /// The violations with their findings, the unresolved ones first.
    fn violations_with_findings(&self) -> Vec<(&Violation, Option<&RecordedFinding>)> {
        let findings: BTreeMap<&str, &RecordedFinding> = self
            .recorded
            .iter()
            .flatten()
            .map(|finding| (finding.key.as_str(), finding))
            .collect();

        let mut violations: Vec<_> = self
            .violations()
            .iter()
            .map(|violation| (violation, findings.get(violation.key.as_str()).copied()))
            .collect();
        violations.sort_by_key(|(_, finding)| finding.is_some_and(is_resolved));
        violations
    }

    /// The command that deals with a violation of a built-in invariant.
    fn remedy(&self, violation: &Violation) -> Option<ViolationRemedy> {
        match self.invariant.query {
            InvariantQuery::BuiltIn(built_in) => {
                Some(built_in.suggest_remedy(&violation.key, &self.service))
            }
            InvariantQuery::Configured(_) => None,
        }
    }

    fn is_built_in(&self) -> bool {
        matches!(self.invariant.query, InvariantQuery::BuiltIn(_))
    }

    fn has_unread_violations(&self) -> bool {
        self.outcome
            .as_ref()
            .is_some_and(|outcome| !outcome.is_complete)
    }

    /// Returns the reason why the check failed, or a few violations with unresolved ones first.
    fn notes(&self) -> Vec<String> {
        if let Some(error) = &self.error {
            return vec![format!("unknown: {}", error.message_with_causes())];
        }

        let violations = self.violations_with_findings();
        let mut notes = Vec::new();
        for (violation, finding) in violations.iter().take(MAX_EXAMPLES) {
            let mut note = format!(
                "{}: {}",
                violation.key,
                describe_details(&violation.details)
            );
            if finding.is_some_and(is_resolved) {
                note.push_str(" (resolved)");
            }
            if let Some(remedy) = self.remedy(violation) {
                note.push_str(&format!(". {remedy}"));
            }
            notes.push(note);
        }

        let hidden_count = violations.len().saturating_sub(MAX_EXAMPLES);
        if hidden_count > 0 {
            notes.push(format!("and {hidden_count} more"));
        }
        if self.has_unread_violations() {
            notes.push("more violations exist but were not read".to_owned());
        }

        notes
    }

    fn count_changes(&self, change: &str) -> Cell {
        self.count_findings(|finding| finding.change.as_deref() == Some(change))
    }

    fn violation_count(&self) -> Cell {
        match self.verdict {
            InvariantVerdict::Holds | InvariantVerdict::Violated => {
                count_cell(self.violations().len())
            }
            InvariantVerdict::Unknown | InvariantVerdict::NotApplicable => Cell::None,
        }
    }
}

fn is_resolved(finding: &RecordedFinding) -> bool {
    finding.state == "resolved"
}

fn count_cell(count: usize) -> Cell {
    Cell::Int(i64::try_from(count).unwrap_or(i64::MAX))
}

fn print_results(
    context: &mut Context<'_>,
    results: &[InvariantResult],
    was_recorded: bool,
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
    let unresolved_count: usize = results.iter().map(InvariantResult::unresolved_count).sum();

    let summary: Summary = [
        ("holds", json!(holds)),
        ("violated", json!(violated)),
        ("unknown", json!(unknown)),
        (
            "not_applicable",
            json!(count(InvariantVerdict::NotApplicable)),
        ),
        ("open", json!(unresolved_count)),
        ("recorded", json!(was_recorded)),
    ]
    .into_iter()
    .map(|(key, value)| (key.to_owned(), value))
    .collect();

    for result in results {
        let keys = screen::message_ids(result);
        context.console.abbreviate(IdSpace::Messages, keys);
        let findings = result.recorded.iter().flatten();
        context.console.abbreviate(
            IdSpace::Findings,
            findings.map(|finding| finding.finding_id),
        );
    }
    let has_partial_view = context.store.has_partial_view();
    context.show_or_emit(&KIND, results, &summary, |layout| {
        screen::draw(results, has_partial_view, layout)
    })?;

    if !context.console.layout().shows_screen() {
        context.console.note(&screen::headline(results));
    }
    context.console.suggest(screen::next_steps(results));
    report_news(context, &describe_for_post(results));

    Ok(match (unresolved_count, unknown) {
        (0, 0) => ExitStatus::Ok,
        (0, _) => ExitStatus::Partial,
        _ => ExitStatus::Failed,
    })
}

/// Names the invariants that are violated or could not be checked.
fn describe_for_post(results: &[InvariantResult]) -> StepNews {
    let describe = |result: &InvariantResult| {
        let name = &result.invariant.name;
        let Some(error) = &result.error else {
            let violations = counted(result.unresolved_count(), "violation", "violations");
            let is_violated = result.unresolved_count() > 0;
            return is_violated.then(|| format!("The invariant {name} has {violations}."));
        };

        let why = describe_without_values(error);
        Some(format!("The invariant {name} could not be checked: {why}."))
    };
    results.iter().filter_map(describe).collect()
}

pub static KIND: ReportKind<InvariantResult> = ReportKind {
    name: "invariant-checks",
    version: 1,
    doc: "The result of checking one invariant",
    columns: &fields!(|check| {
        Column::SERVICE: check.service,
        /// invariant name
        invariant: check.invariant.name,
        /// holds, violated, unknown (the query did not finish) or not-applicable (this schema lacks
        /// the feature being checked)
        verdict: check.verdict.name(),
        /// warning or critical
        severity: check.invariant.severity.name(),
        /// number of violations; null if unknown
        violations: check.violation_count(),
        /// number of new findings; null if nothing was recorded
        opened: check.count_changes("opened"),
        /// number of closed or resolved findings that recurred or changed
        reopened: check.count_changes("reopened"),
        /// number of findings that no longer occur
        closed: check.count_changes("closed"),
        /// number of violations resolved by an operator and unchanged since
        [wide_only] resolved: check.count_findings(is_resolved),
        /// compensate, probe-and-complete or human
        [wide_only] repair: check.invariant.repair.name(),
        /// the related saga
        [wide_only] saga: check.invariant.saga,
        /// whether all violations were read; findings are only closed after a complete check
        [wide_only] complete: check.outcome.as_ref().map(|outcome| outcome.is_complete),
        /// query duration
        [wide_only] elapsed,
        /// when it was checked, by the server's clock
        [wide_only] checked_at: check.checked_at(),
        /// why the check has no result
        [wide_only] error: check.error.as_ref().map(Error::message_with_causes),
        /// keys of all violations
        [wide_only] keys: Cell::List(check.keys()),
        /// the first few violations with suggested fixes, or why the check has no result
        notes: check.notes(),
    }),
    id: "invariant",
    shape: ReportShape::List,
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
