//! The output of `check`: a status line with performance data followed by details, or an ordinary
//! report.

use std::cmp::Reverse;

use serde_json::json;

use crate::base::instant::Instant;
use crate::domain::alert::{Alert, Problem};
use crate::domain::check::{Measured, Range, State, Unit, Value, perfdata, plain};
use crate::error::{Error, ExitStatus, Result};
use crate::health::evaluate::Finding;
use crate::invocation::suggest::Command;
use crate::output::format::{
    Cell, Column, Field, Format, Kind, Recorded, Rows, Shape, Summary, markdown,
};
use crate::output::terminal::Console;
use crate::session::context::Context;
use crate::session::fleet::Fleet;

/// Prints the findings and returns the exit code of the worst.
pub(super) fn report(context: &mut Context<'_>, findings: Vec<Finding>) -> Result<ExitStatus> {
    let worst = worst(&findings);
    let several_services = context.store.scope().several();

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

pub(super) fn report_fleet(fleet: &mut Fleet<'_>, findings: Vec<Finding>) -> Result<ExitStatus> {
    let worst = worst(&findings);
    let layout = fleet.console.layout();

    if layout.is_for_people() {
        let text = plugin_output(layout.several_services, worst, findings);
        fleet.console.print(&text)?;
    } else if layout.format == Format::Markdown {
        let table = markdown_table(layout.several_services, findings);
        fleet.console.print(&table)?;
    } else {
        let report = Recorded::by_profile(&KIND, &findings, |finding| finding.profile.as_deref());
        fleet.emit_recorded(report, summary(worst, &findings))?;
    }
    Ok(status(worst))
}

/// What `--notify` posts: the unacknowledged problems, each with the first command to run.
pub(super) fn alert(subject: String, several_services: bool, findings: &[Finding]) -> Alert {
    let problems = findings
        .iter()
        .filter(|finding| finding.counts_as() != State::Ok)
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

fn problem(finding: &Finding, several_services: bool) -> Problem {
    let (message, first_command, remedy) = match &finding.need {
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
        .filter(|measured| measured.unit == Unit::Count && measured.state() != State::Ok)
        .filter_map(whole_number)
        .sum();
    let command = Command::new(first_command)
        .of(finding.service.as_str())
        .in_profile(finding.profile.as_deref())
        .line();

    Problem {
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

pub(super) fn worst(findings: &[Finding]) -> State {
    findings
        .iter()
        .map(Finding::counts_as)
        .max()
        .unwrap_or_default()
}

pub(super) fn state_of(error: &Error, unreachable: State) -> State {
    match error.status() {
        ExitStatus::Unavailable | ExitStatus::Timeout => unreachable,
        _ => State::Unknown,
    }
}

/// The profile and service that a finding comes from, each followed by `separator`. The service is
/// left out if there is only one.
fn origin(finding: &Finding, several_services: bool, separator: char) -> String {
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

fn status(state: State) -> ExitStatus {
    match state {
        State::Ok => ExitStatus::Ok,
        State::Warning => ExitStatus::CHECK_WARNING,
        State::Critical => ExitStatus::CHECK_CRITICAL,
        State::Unknown => ExitStatus::CHECK_UNKNOWN,
    }
}

/// Reports an error that prevented all checks: as `unreachable` for connection failures and
/// timeouts, otherwise as UNKNOWN.
pub fn unknown(console: &mut Console, error: &Error, unreachable: State) -> ExitStatus {
    let state = state_of(error, unreachable);
    if console.layout().format == Format::Table {
        let hints: String = error
            .hints()
            .iter()
            .map(|hint| format!("{}\n", plain(hint)))
            .collect();
        let text = format!(
            "WHIZBANG {}: {}\n{hints}",
            state.name(),
            plain(&error.with_causes())
        );

        // If printing fails, the exit code still carries the state.
        let _ = console.print(&text);
    } else {
        console.error(error);
    }
    status(state)
}

/// The status line with performance data, followed by one line per check if there are several.
fn plugin_output(several_services: bool, worst: State, mut findings: Vec<Finding>) -> String {
    let measurements: Vec<Measured> = findings
        .iter()
        .flat_map(|finding| labelled_measurements(finding, several_services))
        .collect();
    sort_worst_first(&mut findings);

    let headline = match findings.as_slice() {
        [only] => line(only, several_services),
        [first, ..] if worst != State::Ok => {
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

fn sort_worst_first(findings: &mut [Finding]) {
    findings.sort_by_key(|finding| Reverse((finding.counts_as(), finding.state)));
}

fn markdown_table(several_services: bool, mut findings: Vec<Finding>) -> String {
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

fn markdown_row(finding: &Finding, several_services: bool) -> Vec<String> {
    let check = format!("{}{}", origin(finding, several_services, ' '), finding.name);
    let mut state = finding.state.name().to_owned();
    if finding.acknowledged.is_some() {
        state.push_str(" (acknowledged)");
    }
    let command = match finding.state {
        State::Ok => String::new(),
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
fn labelled_measurements(finding: &Finding, several_services: bool) -> Vec<Measured> {
    let prefix = origin(finding, several_services, '/');
    let mut measurements = finding.measured.clone();
    for measured in &mut measurements {
        measured.label.insert_str(0, &prefix);
        // Performance data cannot say "at least", so a graph would show a partial count as the
        // total.
        if finding.partial {
            measured.value = Value::Unknown;
        }
    }
    measurements
}

/// `1 critical, 2 warning, 5 ok`.
fn tally(findings: &[Finding]) -> String {
    let mut parts = Vec::new();
    for state in State::ALL.into_iter().rev() {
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

fn count_unacknowledged(findings: &[Finding], state: State) -> usize {
    findings
        .iter()
        .filter(|finding| finding.acknowledged.is_none() && finding.state == state)
        .count()
}

fn count_acknowledged(findings: &[Finding]) -> usize {
    findings
        .iter()
        .filter(|finding| finding.acknowledged.is_some())
        .count()
}

/// `poison WARNING: 3 poison candidates ..: whizbang poison list`.
fn line(finding: &Finding, several_services: bool) -> String {
    let text = describe(finding, several_services);
    match finding.state {
        State::Ok => text,
        _ => format!("{text}{}", command_suffix(finding)),
    }
}

fn describe(finding: &Finding, several_services: bool) -> String {
    let service = plain(&origin(finding, several_services, ' '));
    let acknowledged = finding.acknowledged.as_ref().map(|(record, terms)| {
        format!(
            " (acknowledged by {} until {}: {})",
            plain(&record.actor),
            terms.until,
            plain(&record.reason)
        )
    });

    let name = finding.name;
    let state = finding.state.name();
    let message = plain(&finding.message);
    format!(
        "{service}{name} {state}: {message}{}",
        acknowledged.unwrap_or_default()
    )
}

/// The command comes last, where it can be copied.
fn command_suffix(finding: &Finding) -> String {
    format!(": {}", plain(&command(finding)))
}

fn command(finding: &Finding) -> String {
    Command::new(&finding.command)
        .of(finding.service.as_str())
        .in_profile(finding.profile.as_deref())
        .line()
}

fn summary(worst: State, findings: &[Finding]) -> Summary {
    let mut summary = Summary::new();
    summary.insert("state".to_owned(), json!(worst.word()));
    for state in State::ALL {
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
fn whole_number(measured: &Measured) -> Option<i64> {
    measured.value.number().map(|number| number as i64)
}

fn range_cell(range: Option<&Range>) -> Cell {
    range.map(Range::to_string).into()
}

fn acknowledged_by(finding: &Finding) -> Option<String> {
    let (record, _) = finding.acknowledged.as_ref()?;
    Some(record.actor.clone())
}

fn acknowledged_until(finding: &Finding) -> Option<Instant> {
    let (_, terms) = finding.acknowledged.as_ref()?;
    Some(terms.until)
}

fn acknowledged_reason(finding: &Finding) -> Option<String> {
    let (record, _) = finding.acknowledged.as_ref()?;
    Some(record.reason.clone())
}

const MEASURES: &[Field<Measured>] = &[
    Column::new("label", "name of the measurement, as used with -w and -c")
        .shows(|measured| measured.label.clone().into()),
    Column::new("value", "measured value; null if unknown")
        .right()
        .shows(|measured| whole_number(measured).into()),
    Column::new("unit", "s for seconds, empty for a count")
        .shows(|measured| measured.unit.uom().into()),
    Column::new(
        "warning",
        "warning threshold: alerts outside this range (inside, with @)",
    )
    .shows(|measured| range_cell(measured.thresholds.warning.as_ref())),
    Column::new("critical", "critical threshold: alerts outside this range")
        .shows(|measured| range_cell(measured.thresholds.critical.as_ref())),
    Column::new("state", "ok, warning, unknown or critical")
        .shows(|measured| measured.state().word().into()),
];

/// The report of `check` in machine formats.
pub static KIND: Kind<Finding> = Kind {
    name: "check",
    version: 1,
    doc: "The result of one check for one service",
    columns: &[
        Column::service().shows(|finding| finding.service.clone().into()),
        Column::new("check", "check name").shows(|finding| finding.name.into()),
        Column::new(
            "state",
            "ok, warning, unknown or critical, whether or not it is acknowledged",
        )
        .shows(|finding| finding.state.word().into()),
        Column::new("message", "the result, or why the check could not run")
            .shows(|finding| finding.message.clone().into()),
        Column::new("command", "command to investigate or fix the problem")
            .shows(|finding| command(finding).into()),
        Column::new(
            "acknowledged_by",
            "who acknowledged the check; null if nobody did or it has since gotten worse",
        )
        .shows(|finding| acknowledged_by(finding).into()),
        Column::new("acknowledged_until", "when the acknowledgement expires")
            .ahead()
            .shows(|finding| acknowledged_until(finding).into()),
        Column::new("acknowledged_reason", "reason for the acknowledgement")
            .shows(|finding| acknowledged_reason(finding).into()),
        Column::nested("measures", "the measurements", &MEASURES)
            .shows(|finding| Rows::of(MEASURES, &finding.measured).into()),
    ],
    id: "check",
    shape: Shape::Record,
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
