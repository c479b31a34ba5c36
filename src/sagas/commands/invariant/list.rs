//! `whizbang invariant list`: lists the invariants with the results of their last checks.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use clap::Args;

use crate::base::text::counted;
use crate::domain::invariant::{Invariant, InvariantQuery, InvariantSeverity, InvariantVerdict};
use crate::error::{ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::output::format::{Cell, Column, Field, ReportKind, ReportShape, Summary, Tone, fields};
use crate::session::context::Context;
use crate::store::operator::findings::{self, LastCheck};
use crate::store::service::health::invariants::applies;

#[derive(Args, Clone, Debug)]
pub struct InvariantListArgs {}

impl InvariantListArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let invariants = context.invariants()?;
        let services = context
            .store
            .read_each(async |tx| {
                Ok((
                    tx.capabilities().clone(),
                    findings::fetch_last_checks(tx).await?,
                ))
            })
            .await?;

        let mut rows = Vec::new();
        for (capabilities, checks) in services {
            let checks: BTreeMap<String, LastCheck> = checks
                .into_iter()
                .map(|check| (check.invariant.clone(), check))
                .collect();

            rows.extend(invariants.iter().map(|invariant| InvariantRow {
                service: capabilities.service.clone(),
                invariant: invariant.clone(),
                applies: match invariant.query {
                    InvariantQuery::BuiltIn(built_in) => applies(built_in, &capabilities),
                    InvariantQuery::Configured(_) => true,
                },
                last_check: checks.get(&invariant.name).cloned(),
            }));
        }

        let shows_screen = context.console.layout().shows_screen();
        if shows_screen {
            rows.sort_by_key(|row| (row.standing(), Reverse(row.invariant.severity)));
        }
        let status = context.emit(&KIND, &rows, &Summary::new())?;
        if shows_screen && let Some(footer) = describe_totals(&rows) {
            context.console.note(&footer);
        }

        context.suggest(&command!("invariant check"), "check them now");
        if rows.iter().any(|row| row.open_count().is_some()) {
            context.suggest(
                &command!("finding list --state open"),
                "list the open findings",
            );
        }
        Ok(status)
    }
}

/// Counts the invariants that are not known to hold.
fn describe_totals(rows: &[InvariantRow]) -> Option<String> {
    let sentences: Vec<String> = [
        (
            InvariantStanding::Violated,
            "invariant was violated at its last check.",
            "invariants were violated at their last check.",
        ),
        (
            InvariantStanding::CheckFailed,
            "invariant could not be checked.",
            "invariants could not be checked.",
        ),
        (
            InvariantStanding::NeverChecked,
            "invariant has never been checked.",
            "invariants have never been checked.",
        ),
    ]
    .into_iter()
    .filter_map(|(standing, one, many)| {
        let count = rows.iter().filter(|row| row.standing() == standing).count();
        (count > 0).then(|| counted(count, one, many))
    })
    .collect();
    (!sentences.is_empty()).then(|| sentences.join(" "))
}

/// What is known about an invariant, the worst first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum InvariantStanding {
    Violated,
    CheckFailed,
    NeverChecked,
    Holds,
    NotApplicable,
}

pub struct InvariantRow {
    service: String,
    invariant: Invariant,
    applies: bool,
    last_check: Option<LastCheck>,
}

impl InvariantRow {
    fn verdict(&self) -> &str {
        match &self.last_check {
            _ if !self.applies => "not-applicable",
            Some(last_check) => &last_check.verdict,
            None => "never-checked",
        }
    }

    fn standing(&self) -> InvariantStanding {
        let has_verdict = |verdict: InvariantVerdict| self.verdict() == verdict.name();
        match &self.last_check {
            _ if !self.applies => InvariantStanding::NotApplicable,
            None => InvariantStanding::NeverChecked,
            Some(_) if has_verdict(InvariantVerdict::Holds) => InvariantStanding::Holds,
            Some(_) if has_verdict(InvariantVerdict::Violated) => InvariantStanding::Violated,
            Some(_) => InvariantStanding::CheckFailed,
        }
    }

    fn standing_cell(&self) -> Cell {
        let is_critical = self.invariant.severity == InvariantSeverity::Critical;
        let (label, tone) = match self.standing() {
            InvariantStanding::Violated if is_critical => ("violated", Tone::Urgent),
            InvariantStanding::Violated => ("violated", Tone::Warning),
            InvariantStanding::CheckFailed => ("check failed", Tone::Warning),
            InvariantStanding::NeverChecked => ("never checked", Tone::Warning),
            InvariantStanding::Holds => ("holds", Tone::Good),
            InvariantStanding::NotApplicable => ("doesn't apply", Tone::Muted),
        };
        Cell::text(label).toned(tone)
    }

    /// The number of open findings, if there are any.
    fn open_count(&self) -> Option<i64> {
        Some(self.last_check.as_ref()?.open).filter(|count| *count > 0)
    }

    fn rule(&self) -> String {
        match &self.invariant.query {
            InvariantQuery::BuiltIn(built_in) => built_in.rule().to_owned(),
            InvariantQuery::Configured(sql) => sql.split_whitespace().collect::<Vec<_>>().join(" "),
        }
    }
}

const TABLE: &[Field<InvariantRow>] = &fields!(|row| {
    [no_truncate] "Invariant": row.invariant.name,
    "Severity": row.invariant.severity.name(),
    "Result": InvariantRow::standing_cell(row),
    "Findings": row.open_count(),
    "Checked": checked_at_cell(row),
    [low_priority] "Saga": row.invariant.saga,
    [low_priority] "Repair": row.invariant.repair.label(),
});

fn checked_at_cell(row: &InvariantRow) -> Cell {
    let checked_at = row.last_check.as_ref().map(|check| check.checked_at);
    Cell::from(checked_at).toned(Tone::Muted)
}

pub static KIND: ReportKind<InvariantRow> = ReportKind {
    name: "invariants",
    version: 1,
    doc: "One invariant with the result of its last check",
    columns: &fields!(|row| {
        Column::SERVICE: row.service,
        /// the name of the invariant
        [no_truncate] invariant: row.invariant.name,
        /// configuration or built-in
        origin: row.invariant.origin(),
        /// warning or critical
        severity: row.invariant.severity.name(),
        /// compensate, probe-and-complete or human
        [no_truncate] repair: row.invariant.repair.name(),
        /// the related saga
        saga: row.invariant.saga,
        /// result of the last recorded check: holds, violated or unknown; otherwise never-checked,
        /// or not-applicable if this schema lacks the feature being checked
        verdict: row.verdict(),
        /// number of open findings
        open: row.last_check.as_ref().map(|last_check| last_check.open),
        /// when it was last checked
        checked_at: row.last_check.as_ref().map(|last_check| last_check.checked_at),
        /// when it last passed a check
        held_at: row.last_check.as_ref().and_then(|last_check| last_check.held_at),
        /// number of violations in the last check
        violations: row.last_check.as_ref().map(|last_check| last_check.violations),
        /// why the check had no result
        error: row.last_check.as_ref().and_then(|last_check| last_check.error.clone()),
        /// query timeout, if the invariant sets its own
        timeout: row.invariant.timeout,
        /// description of the rule, or the configured query
        rule: row.rule(),
    }),
    id: "invariant",
    shape: ReportShape::Table(TABLE),
    summary: &[],
};
