//! `whizbang invariant list`: lists the invariants with the results of their last checks.

use std::collections::BTreeMap;

use clap::Args;

use crate::domain::invariant::{Invariant, InvariantQuery};
use crate::error::{ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::output::format::{Column, ReportKind, ReportShape, Summary};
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

        let status = context.emit(&KIND, &rows, &Summary::new())?;
        context.suggest(&command!("invariant check"), "check them now");
        Ok(status)
    }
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

    fn rule(&self) -> String {
        match &self.invariant.query {
            InvariantQuery::BuiltIn(built_in) => built_in.rule().to_owned(),
            InvariantQuery::Configured(sql) => sql.split_whitespace().collect::<Vec<_>>().join(" "),
        }
    }
}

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
            .low_priority()
            .with_cell(|row| row.invariant.origin().into()),
        Column::new("severity", "warning or critical")
            .with_cell(|row| row.invariant.severity.name().into()),
        Column::new("repair", "compensate, probe-and-complete or human")
            .no_truncate()
            .medium_priority()
            .with_cell(|row| row.invariant.repair.name().into()),
        Column::new("saga", "the related saga")
            .medium_priority()
            .with_cell(|row| row.invariant.saga.clone().into()),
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
        Column::new("held_at", "when it last passed a check")
            .wide_only()
            .with_cell(|row| {
                row.last_check
                    .as_ref()
                    .and_then(|last_check| last_check.held_at)
                    .into()
            }),
        Column::new("violations", "number of violations in the last check")
            .wide_only()
            .align_right()
            .with_cell(|row| {
                row.last_check
                    .as_ref()
                    .map(|last_check| last_check.violations)
                    .into()
            }),
        Column::new("error", "why the check had no result")
            .wide_only()
            .with_cell(|row| {
                row.last_check
                    .as_ref()
                    .and_then(|last_check| last_check.error.clone())
                    .into()
            }),
        Column::new("timeout", "query timeout, if the invariant sets its own")
            .wide_only()
            .with_cell(|row| row.invariant.timeout.into()),
        Column::new("rule", "description of the rule, or the configured query")
            .wide_only()
            .with_cell(|row| row.rule().into()),
    ],
    id: "invariant",
    shape: ReportShape::List,
    summary: &[],
};
