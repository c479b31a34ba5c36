//! What needs attention in a service, according to the checks. `overview`, `watch` and `report`
//! share this list.

use super::vitals::Vitals;
use crate::base::text::counted;
use crate::domain::check::State;
use crate::error::ExitStatus;
use crate::health::Finding;
use crate::invocation::suggest::{Command, command};
use crate::output::format::{Column, Field, Rows};
use crate::store::service::partial_reads::Part;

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

pub struct Need<'f> {
    pub finding: &'f Finding,
    pub text: &'f str,
    pub command: Command,
    pub remedy: Option<&'f str>,
}

/// Lists what needs attention and is not acknowledged, most urgent first.
pub fn needs(findings: &[Finding]) -> Vec<Need<'_>> {
    let mut needs: Vec<Need<'_>> = findings
        .iter()
        .filter(|finding| finding.counts_as() != State::Ok)
        .filter_map(|finding| {
            let need = finding.need.as_ref()?;
            let command = Command::new(&need.command).of(finding.service.as_str());
            Some(Need {
                finding,
                text: &need.text,
                command,
                remedy: need.remedy.as_deref(),
            })
        })
        .collect();

    needs.sort_by_key(|Need { finding, .. }| {
        let urgency = URGENCY.iter().position(|name| *name == finding.name);
        (
            SYMPTOMS.contains(&finding.name),
            finding.state != State::Critical,
            urgency,
        )
    });
    needs
}

/// Work that somebody put off. It needs no attention now, but must not be forgotten.
pub struct Postponed {
    /// The check that would report it.
    pub check: &'static str,
    /// Whether the check was acknowledged. Otherwise this is about held dead letters.
    pub acknowledged: bool,
    pub text: String,
    pub command: Command,
}

/// Lists the dead letters that operators hold, and the acknowledged checks.
pub fn postponed(vitals: &Vitals) -> Vec<Postponed> {
    let service = vitals.service.as_str();
    let mut postponed = Vec::new();

    if let Some(totals) = &vitals.dead_letters
        && let Some((count, oldest)) = totals.held_by_operators()
    {
        let at_least = if vitals.parts.contains(&Part::DeadLetters) {
            "at least "
        } else {
            ""
        };
        let letters = counted(count, "dead letter", "dead letters");
        postponed.push(Postponed {
            check: "dead-letters",
            acknowledged: false,
            text: format!("{at_least}{letters}, oldest {}", oldest.ago(vitals.now)),
            command: command!("dlq list --status held-by-operator").of(service),
        });
    }

    for finding in &vitals.findings {
        let Some((record, terms)) = &finding.acknowledged else {
            continue;
        };
        let (text, command) = match &finding.need {
            Some(need) => (&need.text, &need.command),
            None => (&finding.message, &finding.command),
        };
        let until = terms.until.relative_to(vitals.now);
        postponed.push(Postponed {
            check: finding.name,
            acknowledged: true,
            text: format!("{text} (acknowledged by {}, expires {until})", record.actor),
            command: Command::new(command).of(service),
        });
    }

    postponed
}

/// Says what resolves by itself, provided that the service claims work.
pub fn automatic(vitals: &Vitals) -> Option<String> {
    if vitals.circumstances.as_ref()?.standstill().is_some() {
        return None;
    }

    let streams = vitals
        .survey()
        .map_or(0, |survey| survey.streams.by_themselves());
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
pub fn unknown(findings: &[Finding]) -> impl Iterator<Item = &Finding> {
    findings
        .iter()
        .filter(|finding| finding.counts_as() == State::Unknown && !lacks_schema(finding))
}

/// The checks that do not apply because this database lacks their schema.
pub fn not_applicable(findings: &[Finding]) -> impl Iterator<Item = &Finding> {
    findings.iter().filter(|finding| lacks_schema(finding))
}

fn lacks_schema(finding: &Finding) -> bool {
    finding.failed == Some(ExitStatus::Schema)
}

/// The needs followed by the checks without a result, as nested rows.
pub fn rows(findings: &[Finding]) -> Rows {
    let mut rows = Vec::new();
    for need in needs(findings) {
        rows.push(NeedRow::new(need.finding, need.text, need.command));
    }
    for finding in unknown(findings).chain(not_applicable(findings)) {
        if finding.need.is_none() {
            let command = Command::new(&finding.command).of(finding.service.as_str());
            rows.push(NeedRow::new(finding, &finding.message, command));
        }
    }
    Rows::of(COLUMNS, rows)
}

pub struct NeedRow {
    check: &'static str,
    state: State,
    text: String,
    command: Command,
    remedy: Option<String>,
}

impl NeedRow {
    fn new(finding: &Finding, text: &str, command: Command) -> Self {
        Self {
            check: finding.name,
            state: finding.state,
            text: text.to_owned(),
            command,
            remedy: finding.need.as_ref().and_then(|need| need.remedy.clone()),
        }
    }
}

pub const COLUMNS: &[Field<NeedRow>] = &[
    Column::new("check", "the `whizbang check` check that found it")
        .shows(|need| need.check.into()),
    Column::new(
        "state",
        "warning, critical, or unknown if the check has no result",
    )
    .shows(|need| need.state.word().into()),
    Column::new("text", "description of the problem").shows(|need| need.text.clone().into()),
    Column::new("command", "the command to run first").shows(|need| need.command.line().into()),
    Column::new(
        "remedy",
        "the cause and how to fix it, if the service itself is at fault",
    )
    .wide()
    .shows(|need| need.remedy.clone().into()),
];

pub const POSTPONED: &[Field<Postponed>] = &[
    Column::new("check", "the `whizbang check` check that it belongs to")
        .shows(|row| row.check.into()),
    Column::new("text", "description of what was postponed").shows(|row| row.text.clone().into()),
    Column::new("command", "the command that lists it").shows(|row| row.command.line().into()),
];
