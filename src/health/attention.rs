//! What needs attention in a service, according to the checks. `overview`, `watch` and `report`
//! share this list.

use super::vitals::ServiceVitals;
use crate::base::text::counted;
use crate::domain::check::CheckState;
use crate::error::ExitStatus;
use crate::health::CheckResult;
use crate::invocation::suggest::{SuggestedCommand, command};
use crate::output::format::{Column, Field, NestedRows};
use crate::store::service::partial_reads::TablePart;

/// The checks in the order in which to deal with them, if they are equally severe.
const URGENCY: [&str; 22] = [
    "standby",
    "instances",
    "runner",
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
    "library-sagas",
    "pending-approvals",
    "rewinds",
    "maintenance",
    "parked-overdue",
    "invariants",
    "audit-chain",
    "oldest",
    "backlog",
];

/// These usually follow from another problem, so they come last however severe they are.
const SYMPTOMS: [&str; 2] = ["oldest", "backlog"];

pub struct AttentionItem<'f> {
    pub finding: &'f CheckResult,
    pub text: &'f str,
    pub command: SuggestedCommand,
    pub remedy: Option<&'f str>,
}

/// Lists what needs attention and is not acknowledged, most urgent first.
pub fn needs(findings: &[CheckResult]) -> Vec<AttentionItem<'_>> {
    let mut needs: Vec<AttentionItem<'_>> = findings
        .iter()
        .filter(|finding| finding.effective_state() != CheckState::Ok)
        .filter_map(|finding| {
            let need = finding.advice.as_ref()?;
            let command =
                SuggestedCommand::new(&need.command).for_service(finding.service.as_str());
            Some(AttentionItem {
                finding,
                text: &need.text,
                command,
                remedy: need.remedy.as_deref(),
            })
        })
        .collect();

    needs.sort_by_key(|AttentionItem { finding, .. }| {
        let urgency = URGENCY.iter().position(|name| *name == finding.name);
        (
            SYMPTOMS.contains(&finding.name),
            finding.state != CheckState::Critical,
            urgency,
        )
    });
    needs
}

/// Work that somebody put off. It needs no attention now, but must not be forgotten.
pub struct PostponedWork {
    /// The check that would report it.
    pub check: &'static str,
    /// Whether the check was acknowledged. Otherwise this is about held dead letters.
    pub acknowledged: bool,
    pub text: String,
    pub command: SuggestedCommand,
}

/// Lists the dead letters that operators hold, and the acknowledged checks.
pub fn postponed(vitals: &ServiceVitals) -> Vec<PostponedWork> {
    let service = vitals.service.as_str();
    let mut postponed = Vec::new();

    if let Some(totals) = &vitals.dead_letters
        && let Some((count, oldest)) = totals.held_by_operators()
    {
        let at_least = if vitals.parts.contains(&TablePart::DeadLetters) {
            "at least "
        } else {
            ""
        };
        let letters = counted(count, "dead letter", "dead letters");
        postponed.push(PostponedWork {
            check: "dead-letters",
            acknowledged: false,
            text: format!("{at_least}{letters}, oldest {}", oldest.ago(vitals.now)),
            command: command!("dlq list --status held-by-operator").for_service(service),
        });
    }

    for finding in &vitals.findings {
        let Some((record, terms)) = &finding.acknowledged else {
            continue;
        };
        let (text, command) = match &finding.advice {
            Some(need) => (&need.text, &need.command),
            None => (&finding.message, &finding.command),
        };
        let until = terms.until.relative_to(vitals.now);
        postponed.push(PostponedWork {
            check: finding.name,
            acknowledged: true,
            text: format!("{text} (acknowledged by {}, expires {until})", record.actor),
            command: SuggestedCommand::new(command).for_service(service),
        });
    }

    postponed
}

/// Says what resolves by itself, provided that the service claims work.
pub fn automatic(vitals: &ServiceVitals) -> Option<String> {
    if vitals.circumstances.as_ref()?.standstill().is_some() {
        return None;
    }

    let streams = vitals
        .survey()
        .map_or(0, |survey| survey.streams.resuming());
    let letters = vitals
        .dead_letters
        .as_ref()
        .map_or(0, |totals| totals.retried_automatically());

    let mut parts = Vec::new();
    if streams > 0 {
        parts.push(counted(streams, "stream", "streams"));
    }
    if letters > 0 {
        parts.push(counted(letters, "dead letter", "dead letters"));
    }
    if parts.is_empty() {
        return None;
    }

    let at_least = if vitals.parts.is_empty() {
        ""
    } else {
        "at least "
    };
    Some(format!(
        "{at_least}{} will be retried automatically",
        parts.join(" and ")
    ))
}

/// The checks that could not determine their state.
pub fn unknown(findings: &[CheckResult]) -> impl Iterator<Item = &CheckResult> {
    findings.iter().filter(|finding| {
        finding.effective_state() == CheckState::Unknown && !lacks_schema(finding)
    })
}

/// The checks that do not apply because this database lacks their schema.
pub fn not_applicable(findings: &[CheckResult]) -> impl Iterator<Item = &CheckResult> {
    findings.iter().filter(|finding| lacks_schema(finding))
}

fn lacks_schema(finding: &CheckResult) -> bool {
    finding.failed == Some(ExitStatus::Schema)
}

/// The needs followed by the checks without a result, as nested rows.
pub fn rows(findings: &[CheckResult]) -> NestedRows {
    let mut rows = Vec::new();
    for need in needs(findings) {
        rows.push(AttentionRow::new(need.finding, need.text, need.command));
    }
    for finding in unknown(findings).chain(not_applicable(findings)) {
        if finding.advice.is_none() {
            let command =
                SuggestedCommand::new(&finding.command).for_service(finding.service.as_str());
            rows.push(AttentionRow::new(finding, &finding.message, command));
        }
    }
    NestedRows::new(COLUMNS, rows)
}

pub struct AttentionRow {
    check: &'static str,
    state: CheckState,
    text: String,
    command: SuggestedCommand,
    remedy: Option<String>,
}

impl AttentionRow {
    fn new(finding: &CheckResult, text: &str, command: SuggestedCommand) -> Self {
        Self {
            check: finding.name,
            state: finding.state,
            text: text.to_owned(),
            command,
            remedy: finding.advice.as_ref().and_then(|need| need.remedy.clone()),
        }
    }
}

pub const COLUMNS: &[Field<AttentionRow>] = &[
    Column::new("check", "the `whizbang check` check that found it")
        .with_cell(|need| need.check.into()),
    Column::new(
        "state",
        "warning, critical, or unknown if the check has no result",
    )
    .with_cell(|need| need.state.word().into()),
    Column::new("text", "description of the problem").with_cell(|need| need.text.clone().into()),
    Column::new("command", "the command to run first").with_cell(|need| need.command.line().into()),
    Column::new(
        "remedy",
        "the cause and how to fix it, if the service itself is at fault",
    )
    .wide_only()
    .with_cell(|need| need.remedy.clone().into()),
];

pub const POSTPONED: &[Field<PostponedWork>] = &[
    Column::new("check", "the `whizbang check` check that it belongs to")
        .with_cell(|row| row.check.into()),
    Column::new("text", "description of what was postponed")
        .with_cell(|row| row.text.clone().into()),
    Column::new("command", "the command that lists it").with_cell(|row| row.command.line().into()),
];
