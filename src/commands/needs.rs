//! What needs attention in a service, according to the checks. `overview`, `watch` and `report` share this list.

use crate::checks::Finding;
use crate::domain::check::State;
use crate::domain::printed::Command;
use crate::error::ExitStatus;
use crate::view::{Column, Field, Rows};

/// The checks, most urgent first.
const URGENCY: [&str; 20] = [
    "standby",
    "instances",
    "partition-map",
    "roles",
    "event-bodies",
    "blocked-streams",
    "schedules",
    "dead-letters",
    "interrupted-operations",
    "poison",
    "compensation-failed",
    "stuck-sagas",
    "pending-approvals",
    "rewinds",
    "maintenance",
    "parked-overdue",
    "invariants",
    "audit-chain",
    "oldest",
    "backlog",
];

pub(super) struct Need<'f> {
    pub finding: &'f Finding,
    pub text: &'f str,
    pub command: Command,
    pub remedy: Option<&'f str>,
}

/// Lists what needs attention and is not acknowledged, most urgent first.
pub(super) fn needs(findings: &[Finding]) -> Vec<Need<'_>> {
    let mut needs: Vec<Need<'_>> = findings
        .iter()
        .filter(|finding| finding.counts_as() != State::Ok)
        .filter_map(|finding| {
            let need = finding.need.as_ref()?;
            let command = Command::new(&need.command).of(finding.service.as_str());
            Some(Need { finding, text: &need.text, command, remedy: need.remedy.as_deref() })
        })
        .collect();
    needs.sort_by_key(|need| URGENCY.iter().position(|name| *name == need.finding.name));
    needs
}

/// The checks that could not determine their state.
pub(super) fn unknown(findings: &[Finding]) -> impl Iterator<Item = &Finding> {
    findings.iter().filter(|finding| finding.counts_as() == State::Unknown && !lacks_schema(finding))
}

/// The checks that do not apply because this database lacks their schema.
pub(super) fn not_applicable(findings: &[Finding]) -> impl Iterator<Item = &Finding> {
    findings.iter().filter(|finding| lacks_schema(finding))
}

fn lacks_schema(finding: &Finding) -> bool {
    finding.failed == Some(ExitStatus::Schema)
}

/// The needs followed by the checks without a result, as nested rows.
pub(super) fn rows(findings: &[Finding]) -> Rows {
    let row = |finding: &Finding, text: &str, command: Command| NeedRow {
        check: finding.name,
        state: finding.state,
        text: text.to_owned(),
        command,
        remedy: finding.need.as_ref().and_then(|need| need.remedy.clone()),
    };
    let needs = needs(findings);
    let unknown = unknown(findings).chain(not_applicable(findings)).filter(|finding| finding.need.is_none());
    let unknown = unknown.map(|finding| {
        let command = Command::new(&finding.command).of(finding.service.as_str());
        row(finding, &finding.message, command)
    });
    let needs = needs.into_iter().map(|need| row(need.finding, need.text, need.command));
    Rows::of(COLUMNS, needs.chain(unknown))
}

pub(super) struct NeedRow {
    check: &'static str,
    state: State,
    text: String,
    command: Command,
    remedy: Option<String>,
}

pub(super) const COLUMNS: &[Field<NeedRow>] = &[
    Column::new("check", "the `whizbang check` check that found it").shows(|need| need.check.into()),
    Column::new("state", "warning, critical, or unknown if the check has no result")
        .shows(|need| need.state.word().into()),
    Column::new("text", "description of the problem").shows(|need| need.text.clone().into()),
    Column::new("command", "the command to run first").shows(|need| need.command.line().into()),
    Column::new("remedy", "the cause and how to fix it, if the service itself is at fault")
        .wide()
        .shows(|need| need.remedy.clone().into()),
];
