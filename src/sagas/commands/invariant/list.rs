//! `whizbang invariant list`: lists the invariants with the results of their last checks.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use clap::Args;

use crate::base::text::counted;
use crate::domain::invariant::{Invariant, InvariantQuery, InvariantSeverity, InvariantVerdict};
use crate::error::{ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::output::format::{Cell, Column, Field, ReportKind, ReportShape, Summary, Tone};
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

const TABLE: &[Field<InvariantRow>] = &[
    Column::titled("Invariant")
        .no_truncate()
        .with_cell(|row| row.invariant.name.clone().into()),
    Column::titled("Severity").with_cell(|row| row.invariant.severity.name().into()),
    Column::titled("Result").with_cell(InvariantRow::standing_cell),
    Column::titled("Findings")
        .align_right()
        .with_cell(|row| row.open_count().into()),
    Column::titled("Checked").with_cell(|row| {
        let checked_at = row.last_check.as_ref().map(|check| check.checked_at);
        Cell::from(checked_at).toned(Tone::Muted)
    }),
    Column::titled("Saga")
        .low_priority()
        .with_cell(|row| row.invariant.saga.clone().into()),
    Column::titled("Repair")
        .low_priority()
        .with_cell(|row| row.invariant.repair.label().into()),
];

pub static KIND: ReportKind<InvariantRow> = ReportKind {
    name: "invariants",
    version: 1,
    doc: "One invariant with the result of its last check",
    columns: &[
        Column::service().with_cell(|row| row.service.clone().into()),
        Column::new("invariant", "the name of the invariant")
            .no_truncate()
            .with_cell(|row| row.invariant.name.clone().into()),
        Column::new("origin", "configuration or built-in")
            .with_cell(|row| row.invariant.origin().into()),
        Column::new("severity", "warning or critical")
            .with_cell(|row| row.invariant.severity.name().into()),
        Column::new("repair", "compensate, probe-and-complete or human")
            .no_truncate()
            .with_cell(|row| row.invariant.repair.name().into()),
        Column::new("saga", "the related saga").with_cell(|row| row.invariant.saga.clone().into()),
        Column::new(
            "verdict",
            "result of the last recorded check: holds, violated or unknown; otherwise \
             never-checked, or not-applicable if this schema lacks the feature being checked",
        )
        .with_cell(|row| row.verdict().into()),
        Column::new("open", "number of open findings")
            .align_right()
            .with_cell(|row| {
                row.last_check
                    .as_ref()
                    .map(|last_check| last_check.open)
                    .into()
            }),
        Column::new("checked_at", "when it was last checked").with_cell(|row| {
            row.last_check
                .as_ref()
                .map(|last_check| last_check.checked_at)
                .into()
        }),
        Column::new("held_at", "when it last passed a check").with_cell(|row| {
            row.last_check
                .as_ref()
                .and_then(|last_check| last_check.held_at)
                .into()
        }),
        Column::new("violations", "number of violations in the last check")
            .align_right()
            .with_cell(|row| {
                row.last_check
                    .as_ref()
                    .map(|last_check| last_check.violations)
                    .into()
            }),
        Column::new("error", "why the check had no result").with_cell(|row| {
            row.last_check
                .as_ref()
                .and_then(|last_check| last_check.error.clone())
                .into()
        }),
        Column::new("timeout", "query timeout, if the invariant sets its own")
            .with_cell(|row| row.invariant.timeout.into()),
        Column::new("rule", "description of the rule, or the configured query")
            .with_cell(|row| row.rule().into()),
    ],
    id: "invariant",
    shape: ReportShape::Table(TABLE),
    summary: &[],
};
