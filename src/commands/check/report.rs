//! The output of `check`: a status line with performance data followed by details, or an ordinary
//! report.

use std::cmp::Reverse;

use serde_json::json;

use crate::base::instant::Instant;
use crate::domain::alert::{Alert, AlertProblem};
use crate::domain::check::{
    CheckState, MeasuredValue, Measurement, MeasurementUnit, ThresholdRange, escape_plugin_output,
    perfdata,
};
use crate::error::{Error, ExitStatus, Result};
use crate::health::evaluate::CheckResult;
use crate::invocation::suggest::SuggestedCommand;
use crate::output::format::{
    Cell, Column, Field, Format, NestedRows, RecordedReport, ReportKind, ReportShape, Summary,
    markdown,
};
use crate::output::terminal::Console;
use crate::session::context::Context;
use crate::session::fleet::Fleet;

/// Prints the findings and returns the exit code of the worst.
pub(super) fn report(context: &mut Context<'_>, findings: Vec<CheckResult>) -> Result<ExitStatus> {
    let worst = worst(&findings);
    let several_services = context.store.scope().covers_several();

    match context.console.layout().format {
        Format::Table => {
            context
                .console
                .print(&plugin_output(several_services, worst, findings))?;
        }
        Format::Markdown => context
            .console
            .print(&markdown_table(several_services, findings))?,
        _ => {
            context.emit(&KIND, &findings, &summary(worst, &findings))?;
        }
    }
    Ok(status(worst))
}

pub(super) fn report_fleet(
    fleet: &mut Fleet<'_>,
    findings: Vec<CheckResult>,
) -> Result<ExitStatus> {
    let worst = worst(&findings);
    let layout = fleet.console.layout();

    if layout.is_for_people() {
        let text = plugin_output(layout.several_services, worst, findings);
        fleet.console.print(&text)?;
    } else if layout.format == Format::Markdown {
        let table = markdown_table(layout.several_services, findings);
        fleet.console.print(&table)?;
    } else {
        let report =
            RecordedReport::by_profile(&KIND, &findings, |finding| finding.profile.as_deref());
        fleet.emit_recorded(report, summary(worst, &findings))?;
    }
    Ok(status(worst))
}

/// What `--notify` posts: the unacknowledged problems, each with the first command to run.
pub(super) fn alert(subject: String, several_services: bool, findings: &[CheckResult]) -> Alert {
    let problems = findings
        .iter()
        .filter(|finding| finding.effective_state() != CheckState::Ok)
        .map(|finding| problem(finding, several_services))
        .collect();
    let notes = findings
        .iter()
        .filter(|finding| finding.acknowledged.is_some())
        .map(|finding| describe(finding, several_services))
        .collect();

    Alert {
        problems,
        notes,
        ..Alert::new("check", subject)
    }
}

fn problem(finding: &CheckResult, several_services: bool) -> AlertProblem {
    let (message, first_command, remedy) = match &finding.advice {
        Some(need) => (&need.text, &need.command, need.remedy.as_ref()),
        None => (&finding.message, &finding.command, None),
    };

    let mut text = format!("{}{message}", origin(finding, several_services, ' '));
    if let Some(remedy) = remedy {
        text = format!("{text}. {remedy}");
    }

    let count = finding
        .measured
        .iter()
        .filter(|measured| {
            measured.unit == MeasurementUnit::Count && measured.state() != CheckState::Ok
        })
        .filter_map(whole_number)
        .sum();
    let command = SuggestedCommand::new(first_command)
        .for_service(finding.service.as_str())
        .in_profile(finding.profile.as_deref())
        .line();

    AlertProblem {
        key: Some(format!(
            "{}{}",
            origin(finding, several_services, '/'),
            finding.name
        )),
        state: finding.state,
        count,
        text,
        command: Some(command),
    }
}

pub(super) fn worst(findings: &[CheckResult]) -> CheckState {
    findings
        .iter()
        .map(CheckResult::effective_state)
        .max()
        .unwrap_or_default()
}

pub(super) fn state_of(error: &Error, unreachable: CheckState) -> CheckState {
    match error.status() {
        ExitStatus::Unavailable | ExitStatus::Timeout => unreachable,
        _ => CheckState::Unknown,
    }
}

/// The profile and service that a finding comes from, each followed by `separator`. The service is
/// left out if there is only one.
fn origin(finding: &CheckResult, several_services: bool, separator: char) -> String {
    let mut origin = String::new();
    if let Some(profile) = &finding.profile {
        origin.push_str(profile);
        origin.push(separator);
    }
    if several_services && !finding.service.is_empty() {
        origin.push_str(&finding.service);
        origin.push(separator);
    }
    origin
}

fn status(state: CheckState) -> ExitStatus {
    match state {
        CheckState::Ok => ExitStatus::Ok,
        CheckState::Warning => ExitStatus::CHECK_WARNING,
        CheckState::Critical => ExitStatus::CHECK_CRITICAL,
        CheckState::Unknown => ExitStatus::CHECK_UNKNOWN,
    }
}

/// Reports an error that prevented all checks: as `unreachable` for connection failures and
/// timeouts, otherwise as UNKNOWN.
pub fn report_failure(console: &mut Console, error: &Error, unreachable: CheckState) -> ExitStatus {
    let state = state_of(error, unreachable);
    if console.layout().format == Format::Table {
        let hints: String = error
            .hints()
            .iter()
            .map(|hint| format!("{}\n", escape_plugin_output(hint)))
            .collect();
        let text = format!(
            "WHIZBANG {}: {}\n{hints}",
            state.name(),
            escape_plugin_output(&error.with_causes())
        );

        // If printing fails, the exit code still carries the state.
        let _ = console.print(&text);
    } else {
        console.error(error);
    }
    status(state)
}

/// The status line with performance data, followed by one line per check if there are several.
fn plugin_output(
    several_services: bool,
    worst: CheckState,
    mut findings: Vec<CheckResult>,
) -> String {
    let measurements: Vec<Measurement> = findings
        .iter()
        .flat_map(|finding| labelled_measurements(finding, several_services))
        .collect();
    sort_worst_first(&mut findings);

    let headline = match findings.as_slice() {
        [only] => line(only, several_services),
        [first, ..] if worst != CheckState::Ok => {
            format!(
                "{}; {}{}",
                tally(&findings),
                describe(first, several_services),
                command_suffix(first)
            )
        }
        _ => tally(&findings),
    };

    let mut output = format!(
        "WHIZBANG {}: {headline} | {}\n",
        worst.name(),
        perfdata(&measurements)
    );
    if findings.len() > 1 {
        for finding in &findings {
            output.push_str(&line(finding, several_services));
            output.push('\n');
        }
    }
    output
}

fn sort_worst_first(findings: &mut [CheckResult]) {
    findings.sort_by_key(|finding| Reverse((finding.effective_state(), finding.state)));
}

fn markdown_table(several_services: bool, mut findings: Vec<CheckResult>) -> String {
    sort_worst_first(&mut findings);
    let rows = findings
        .iter()
        .map(|finding| markdown_row(finding, several_services));
    let table = markdown::table(&["Check", "State", "Result", "Command"], rows);

    format!(
        "**{}**: {}\n\n{table}",
        worst(&findings).name(),
        tally(&findings)
    )
}

fn markdown_row(finding: &CheckResult, several_services: bool) -> Vec<String> {
    let check = format!("{}{}", origin(finding, several_services, ' '), finding.name);
    let mut state = finding.state.name().to_owned();
    if finding.acknowledged.is_some() {
        state.push_str(" (acknowledged)");
    }
    let command = match finding.state {
        CheckState::Ok => String::new(),
        _ => markdown::code(&command(finding)),
    };

    vec![
        markdown::text(&check),
        state,
        markdown::text(&finding.message),
        command,
    ]
}

/// A check's measurements, prefixed with the service if there are several services.
fn labelled_measurements(finding: &CheckResult, several_services: bool) -> Vec<Measurement> {
    let prefix = origin(finding, several_services, '/');
    let mut measurements = finding.measured.clone();
    for measured in &mut measurements {
        measured.label.insert_str(0, &prefix);
        // Performance data cannot say "at least", so a graph would show a partial count as the
        // total.
        if finding.partial {
            measured.value = MeasuredValue::Unknown;
        }
    }
    measurements
}

/// `1 critical, 2 warning, 5 ok`.
fn tally(findings: &[CheckResult]) -> String {
    let mut parts = Vec::new();
    for state in CheckState::ALL.into_iter().rev() {
        let count = count_unacknowledged(findings, state);
        if count > 0 {
            parts.push(format!("{count} {}", state.word()));
        }
    }

    let acknowledged = count_acknowledged(findings);
    if acknowledged > 0 {
        parts.push(format!("{acknowledged} acknowledged"));
    }

    parts.join(", ")
}

fn count_unacknowledged(findings: &[CheckResult], state: CheckState) -> usize {
    findings
        .iter()
        .filter(|finding| finding.acknowledged.is_none() && finding.state == state)
        .count()
}

fn count_acknowledged(findings: &[CheckResult]) -> usize {
    findings
        .iter()
        .filter(|finding| finding.acknowledged.is_some())
        .count()
}

/// `poison WARNING: 3 poison candidates ..: whizbang poison list`.
fn line(finding: &CheckResult, several_services: bool) -> String {
    let text = describe(finding, several_services);
    match finding.state {
        CheckState::Ok => text,
        _ => format!("{text}{}", command_suffix(finding)),
    }
}

fn describe(finding: &CheckResult, several_services: bool) -> String {
    let service = escape_plugin_output(&origin(finding, several_services, ' '));
    let acknowledged = finding.acknowledged.as_ref().map(|(record, terms)| {
        format!(
            " (acknowledged by {} until {}: {})",
            escape_plugin_output(&record.actor),
            terms.until,
            escape_plugin_output(&record.reason)
        )
    });

    let name = finding.name;
    let state = finding.state.name();
    let message = escape_plugin_output(&finding.message);
    format!(
        "{service}{name} {state}: {message}{}",
        acknowledged.unwrap_or_default()
    )
}

/// The command comes last, where it can be copied.
fn command_suffix(finding: &CheckResult) -> String {
    format!(": {}", escape_plugin_output(&command(finding)))
}

fn command(finding: &CheckResult) -> String {
    SuggestedCommand::new(&finding.command)
        .for_service(finding.service.as_str())
        .in_profile(finding.profile.as_deref())
        .line()
}

fn summary(worst: CheckState, findings: &[CheckResult]) -> Summary {
    let mut summary = Summary::new();
    summary.insert("state".to_owned(), json!(worst.word()));
    for state in CheckState::ALL {
        let count = count_unacknowledged(findings, state);
        summary.insert(state.word().to_owned(), json!(count));
    }

    let acknowledged = count_acknowledged(findings);
    summary.insert("acknowledged".to_owned(), json!(acknowledged));
    summary
}

#[allow(
    clippy::cast_possible_truncation,
    reason = "a count of rows or seconds"
)]
fn whole_number(measured: &Measurement) -> Option<i64> {
    measured.value.number().map(|number| number as i64)
}

fn range_cell(range: Option<&ThresholdRange>) -> Cell {
    range.map(ThresholdRange::to_string).into()
}

fn acknowledged_by(finding: &CheckResult) -> Option<String> {
    let (record, _) = finding.acknowledged.as_ref()?;
    Some(record.actor.clone())
}

fn acknowledged_until(finding: &CheckResult) -> Option<Instant> {
    let (_, terms) = finding.acknowledged.as_ref()?;
    Some(terms.until)
}

fn acknowledged_reason(finding: &CheckResult) -> Option<String> {
    let (record, _) = finding.acknowledged.as_ref()?;
    Some(record.reason.clone())
}

const MEASURES: &[Field<Measurement>] = &[
    Column::new("label", "name of the measurement, as used with -w and -c")
        .with_cell(|measured| measured.label.clone().into()),
    Column::new("value", "measured value; null if unknown")
        .align_right()
        .with_cell(|measured| whole_number(measured).into()),
    Column::new("unit", "s for seconds, empty for a count")
        .with_cell(|measured| measured.unit.uom().into()),
    Column::new(
        "warning",
        "warning threshold: alerts outside this range (inside, with @)",
    )
    .with_cell(|measured| range_cell(measured.thresholds.warning.as_ref())),
    Column::new("critical", "critical threshold: alerts outside this range")
        .with_cell(|measured| range_cell(measured.thresholds.critical.as_ref())),
    Column::new("state", "ok, warning, unknown or critical")
        .with_cell(|measured| measured.state().word().into()),
];

/// The report of `check` in machine formats.
pub static KIND: ReportKind<CheckResult> = ReportKind {
    name: "check",
    version: 1,
    doc: "The result of one check for one service",
    columns: &[
        Column::service().with_cell(|finding| finding.service.clone().into()),
        Column::new("check", "check name").with_cell(|finding| finding.name.into()),
        Column::new(
            "state",
            "ok, warning, unknown or critical, whether or not it is acknowledged",
        )
        .with_cell(|finding| finding.state.word().into()),
        Column::new("message", "the result, or why the check could not run")
            .with_cell(|finding| finding.message.clone().into()),
        Column::new("command", "command to investigate or fix the problem")
            .with_cell(|finding| command(finding).into()),
        Column::new(
            "acknowledged_by",
            "who acknowledged the check; null if nobody did or it has since gotten worse",
        )
        .with_cell(|finding| acknowledged_by(finding).into()),
        Column::new("acknowledged_until", "when the acknowledgement expires")
            .future_time()
            .with_cell(|finding| acknowledged_until(finding).into()),
        Column::new("acknowledged_reason", "reason for the acknowledgement")
            .with_cell(|finding| acknowledged_reason(finding).into()),
        Column::nested("measures", "the measurements", &MEASURES)
            .with_cell(|finding| NestedRows::new(MEASURES, &finding.measured).into()),
    ],
    id: "check",
    shape: ReportShape::Record,
    summary: &[
        (
            "state",
            "worst unacknowledged state, in the order critical, unknown, warning",
        ),
        ("ok", "number of checks that are ok"),
        (
            "warning",
            "number of unacknowledged checks in the warning state",
        ),
        (
            "unknown",
            "number of unacknowledged checks in the unknown state",
        ),
        (
            "critical",
            "number of unacknowledged checks in the critical state",
        ),
        ("acknowledged", "number of acknowledged checks"),
    ],
};
