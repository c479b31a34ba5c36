//! `whizbang finding show`: findings in full, with what became of them.

use std::collections::BTreeMap;

use clap::Args;

use super::list::services;
use crate::context::Context;
use crate::domain::finding::{Finding, FindingChange};
use crate::domain::invariant::BuiltIn;
use crate::domain::tools::ids::parse_uuid;
use crate::domain::tools::text::escape_terminal;
use crate::error::{ExitStatus, Result};
use crate::flags::ids::status_of_shown;
use crate::store::record::findings;
use crate::view::{Cell, Column, Kind, Rows, Shape, Summary};

#[derive(Args, Clone, Debug)]
pub struct Show {
    /// Findings, or the sagas or messages that they are about
    #[arg(value_name = "ID", required = true)]
    ids: Vec<String>,
}

impl Show {
    /// Shows the findings, each with its history.
    ///
    /// # Errors
    /// Schema (7) where our own schema keeps none.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let services = services(context);
        let words = &self.ids;
        let ids: Vec<_> = words.iter().filter_map(|word| parse_uuid(word).ok()).collect();
        // A key that is an id is written in one way only.
        let keys: Vec<String> = words.iter().cloned().chain(ids.iter().map(ToString::to_string)).collect();
        let (found, changes) = context
            .store
            .read_bare(async |tx| {
                let found = findings::named(tx, &services, &ids, &keys).await?;
                let ids: Vec<_> = found.iter().map(|finding| finding.finding_id).collect();
                Ok((found, findings::changes(tx, &ids).await?))
            })
            .await?;
        let mut histories: BTreeMap<_, Vec<FindingChange>> = BTreeMap::new();
        for change in changes {
            histories.entry(change.finding_id).or_default().push(change);
        }
        let about = |finding: &Finding, word: &str| {
            let word = parse_uuid(word).map_or_else(|_| word.to_owned(), |id| id.to_string());
            let keys = [Some(&finding.key), finding.saga_id.as_ref()];
            finding.finding_id.to_string() == word || keys.into_iter().flatten().any(|key| *key == word)
        };
        let unknown: Vec<&String> =
            words.iter().filter(|word| !found.iter().any(|finding| about(finding, word))).collect();
        let any_known = !found.is_empty();
        let rows = found
            .into_iter()
            .map(|finding| {
                let history = histories.remove(&finding.finding_id).unwrap_or_default();
                cells(finding, history)
            })
            .collect();
        let status = context.emit(&KIND, rows, &Summary::new())?;
        for word in &unknown {
            context.console.warn(&format!("no finding is about '{}'", escape_terminal(word)));
        }
        Ok(status_of_shown(status, any_known, !unknown.is_empty()))
    }
}

fn cells(finding: Finding, history: Vec<FindingChange>) -> Vec<Cell> {
    let next = next(&finding);
    let change = |change: FindingChange| {
        vec![
            change.at.into(),
            change.change.into(),
            change.actor.into(),
            change.reason.into(),
            change.operation_id.into(),
            change.details.into(),
        ]
    };
    vec![
        finding.finding_id.into(),
        finding.service.into(),
        finding.invariant.into(),
        finding.key.into(),
        finding.saga.into(),
        finding.saga_id.into(),
        finding.state.into(),
        finding.changed_at.into(),
        finding.severity.into(),
        finding.repair.into(),
        finding.needs_approval.into(),
        finding.first_seen_at.into(),
        finding.last_seen_at.into(),
        finding.checked_at.into(),
        finding.occurrences.into(),
        finding.reopened.into(),
        finding.evidence.into(),
        finding.operation_id.into(),
        next.into(),
        finding.details.into(),
        Rows { columns: HISTORY, rows: history.into_iter().map(change).collect() }.into(),
    ]
}

/// What helps, where it is open and that is known.
fn next(finding: &Finding) -> Option<String> {
    let built_in = BuiltIn::ALL.into_iter().find(|known| known.name() == finding.invariant);
    built_in.filter(|_| finding.is_open()).map(|known| known.remedy(&finding.key, &finding.service))
}

const HISTORY: &[Column] = &[
    Column::new("at", "when a check or a person changed it"),
    Column::new("change", "opened, reopened, closed or resolved"),
    Column::new("actor", "who settled it"),
    Column::new("reason", "why"),
    Column::new("operation_id", "the operation that settled it").spare(),
    Column::new("details", "what the query said about it then").whole(),
];

/// The report of `finding show`.
pub static KIND: Kind = Kind {
    name: "invariant-finding",
    version: 1,
    doc: "One finding in full",
    columns: &[
        Column::new("finding_id", "the finding"),
        Column::new("service", "schema of the service"),
        Column::new("invariant", "the invariant"),
        Column::new("key", "what violated the invariant"),
        Column::new("saga", "name of the saga"),
        Column::new("saga_id", "the saga that it is about"),
        Column::new("state", "open, closed or resolved"),
        Column::new("changed_at", "since when it is in its state"),
        Column::new("severity", "warning or critical"),
        Column::new("repair", "compensate, probe-and-complete or human"),
        Column::new(
            "needs_approval",
            "whether a second person has to agree before it is settled, for money is at risk",
        ),
        Column::new("first_seen_at", "when a check first saw it"),
        Column::new("last_seen_at", "when a check last saw it"),
        Column::new("checked_at", "when a check last looked for it"),
        Column::new("occurrences", "how many checks saw it"),
        Column::new("reopened", "how often it was opened again"),
        Column::new("evidence", "what a person gave as proof that it is settled"),
        Column::new("operation_id", "the operation by which a person settled it"),
        Column::new("next", "what helps, where that is known"),
        Column::new("details", "what the query last said about it"),
        Column::nested("history", "what became of it, oldest first", HISTORY),
    ],
    id: "finding_id",
    shape: Shape::Record,
    summary: &[],
};
