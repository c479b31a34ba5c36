//! Renders the results of `check`, as Monitoring Plugins output or as an ordinary report.

use std::cmp::Reverse;

use serde_json::json;

use super::screen;
use crate::base::instant::Instant;
use crate::domain::check::{
    CheckState, MeasuredValue, Measurement, ThresholdRange, escape_plugin_output, format_perfdata,
};
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::SuggestedCommand;
use crate::monitoring::health::evaluate::CheckResult;
use crate::output::format::{
    Cell, Column, Field, Format, NestedRows, RecordedReport, ReportKind, ReportShape, Summary,
    fields, markdown,
};
use crate::output::terminal::Console;
use crate::session::context::Context;
use crate::session::fleet::Fleet;

/// Prints the results and returns the exit status for the worst state.
pub(super) fn print(context: &mut Context<'_>, results: Vec<CheckResult>) -> Result<ExitStatus> {
    let worst = worst_state(&results);
    let several_services = context.store.scope().covers_several();

    match context.console.layout().format {
        Format::Table => print_plugin_output(context.console, several_services, results)?,
        Format::Markdown => context
            .console
            .print(&render_markdown_table(several_services, results))?,
        _ => {
            context.emit(&KIND, &results, &summary(worst, &results))?;
        }
    }
    Ok(exit_status(worst))
}

pub(super) fn print_fleet(fleet: &mut Fleet<'_>, results: Vec<CheckResult>) -> Result<ExitStatus> {
    let worst = worst_state(&results);
    let layout = fleet.console.layout();

    if layout.is_human_readable() {
        let several_services = layout.has_several_services;
        print_plugin_output(fleet.console, several_services, results)?;
    } else if layout.format == Format::Markdown {
        let table = render_markdown_table(layout.has_several_services, results);
        fleet.console.print(&table)?;
    } else {
        let report =
            RecordedReport::by_profile(&KIND, &results, |result| result.profile.as_deref());
        fleet.emit_recorded(report, summary(worst, &results))?;
    }
    Ok(exit_status(worst))
}

pub(super) fn worst_state(results: &[CheckResult]) -> CheckState {
    results
        .iter()
        .map(CheckResult::effective_state)
        .max()
        .unwrap_or_default()
}

pub(super) fn state_for_error(error: &Error, unreachable: CheckState) -> CheckState {
    match error.status() {
        ExitStatus::Unavailable | ExitStatus::Timeout => unreachable,
        _ => CheckState::Unknown,
    }
}

/// Formats the profile and service of a result, each followed by `separator`. The service is
/// omitted if there is only one.
pub(super) fn origin_prefix(
    result: &CheckResult,
    several_services: bool,
    separator: char,
) -> String {
    let mut prefix = String::new();
    if let Some(profile) = &result.profile {
        prefix.push_str(profile);
        prefix.push(separator);
    }
    if several_services && !result.service.is_empty() {
        prefix.push_str(&result.service);
        prefix.push(separator);
    }
    prefix
}

fn exit_status(state: CheckState) -> ExitStatus {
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
    let state = state_for_error(error, unreachable);
    if console.layout().format == Format::Table {
        let hints: String = error
            .hints()
            .iter()
            .map(|hint| format!("{}\n", escape_plugin_output(hint)))
            .collect();
        let text = format!(
            "WHIZBANG {}: {}\n{hints}",
            state.name(),
            escape_plugin_output(&error.message_with_causes())
        );

        // If printing fails, the exit code still carries the state.
        let _ = console.print(&text);
    } else {
        console.error(error);
    }
    exit_status(state)
}

/// Prints the status line, and each check if there are several. Only a pipe gets performance data.
fn print_plugin_output(
    console: &mut Console,
    several_services: bool,
    mut results: Vec<CheckResult>,
) -> Result<()> {
    let worst = worst_state(&results);
    let measurements: Vec<Measurement> = results
        .iter()
        .flat_map(|result| labelled_measurements(result, several_services))
        .collect();
    sort_worst_first(&mut results);

    let layout = console.layout();
    if layout.width.is_some() && layout.shows_screen() {
        return print_on_terminal(console, several_services, &results);
    }

    let headline = match results.as_slice() {
        [only] => format_result_line(only, several_services),
        [first, ..] if worst != CheckState::Ok => {
            format!(
                "{}; {}{}",
                format_state_counts(&results),
                describe_result(first, several_services),
                command_suffix(first)
            )
        }
        _ => format_state_counts(&results),
    };

    let mut output = format!(
        "WHIZBANG {}: {headline} | {}\n",
        worst.name(),
        format_perfdata(&measurements)
    );

    // A monitoring system gets plain lines, which it may filter or show one by one.
    if results.len() > 1 {
        for result in &results {
            output.push_str(&format_result_line(result, several_services));
            output.push('\n');
        }
    }
    console.print(&output)
}

fn print_on_terminal(
    console: &mut Console,
    several_services: bool,
    results: &[CheckResult],
) -> Result<()> {
    let state = worst_state(results).name();
    if let [only] = results {
        let line = format_result_line(only, several_services);
        return console.print(&format!("WHIZBANG {state}: {line}\n"));
    }

    let counts = format_state_counts(results);
    console.print(&format!("WHIZBANG {state}: {counts}\n\n"))?;
    let screen = screen::draw(results, several_services, console.layout());
    console.show(&screen)
}

fn sort_worst_first(results: &mut [CheckResult]) {
    results.sort_by_key(|result| Reverse((result.effective_state(), result.state)));
}

fn render_markdown_table(several_services: bool, mut results: Vec<CheckResult>) -> String {
    sort_worst_first(&mut results);
    let rows = results
        .iter()
        .map(|result| markdown_row(result, several_services));
    let table = markdown::table(&["Check", "State", "Result", "Command"], rows);

    format!(
        "**{}**: {}\n\n{table}",
        worst_state(&results).name(),
        format_state_counts(&results)
    )
}

fn markdown_row(result: &CheckResult, several_services: bool) -> Vec<String> {
    let check = format!(
        "{}{}",
        origin_prefix(result, several_services, ' '),
        result.name
    );
    let mut state = result.state.name().to_owned();
    if result.acknowledgement.is_some() {
        state.push_str(" (acknowledged)");
    }
    let command = match result.state {
        CheckState::Ok => String::new(),
        _ => markdown::code(&format_command(result)),
    };

    vec![
        markdown::text(&check),
        state,
        markdown::text(&result.message),
        command,
    ]
}

/// Returns a check's measurements, with labels prefixed by the result's origin.
fn labelled_measurements(result: &CheckResult, several_services: bool) -> Vec<Measurement> {
    let prefix = origin_prefix(result, several_services, '/');
    let mut measurements = result.measurements.clone();
    for measurement in &mut measurements {
        measurement.label.insert_str(0, &prefix);
        // Performance data cannot say "at least", so a graph would show a partial count as the
        // total.
        if result.is_partial {
            measurement.value = MeasuredValue::Unknown;
        }
    }
    measurements
}

/// Counts the results by state, as in `1 critical, 2 warning, 5 ok`.
fn format_state_counts(results: &[CheckResult]) -> String {
    let mut parts = Vec::new();
    for state in CheckState::ALL.into_iter().rev() {
        let count = count_unacknowledged(results, state);
        if count > 0 {
            parts.push(format!("{count} {}", state.json_name()));
        }
    }

    let acknowledged = count_acknowledged(results);
    if acknowledged > 0 {
        parts.push(format!("{acknowledged} acknowledged"));
    }

    parts.join(", ")
}

fn count_unacknowledged(results: &[CheckResult], state: CheckState) -> usize {
    results
        .iter()
        .filter(|result| result.acknowledgement.is_none() && result.state == state)
        .count()
}

fn count_acknowledged(results: &[CheckResult]) -> usize {
    results
        .iter()
        .filter(|result| result.acknowledgement.is_some())
        .count()
}

/// Formats one result, as in `poison WARNING: 3 poison candidates ..: whizbang poison list`.
fn format_result_line(result: &CheckResult, several_services: bool) -> String {
    let text = describe_result(result, several_services);
    match result.state {
        CheckState::Ok => text,
        _ => format!("{text}{}", command_suffix(result)),
    }
}

pub(super) fn describe_result(result: &CheckResult, several_services: bool) -> String {
    let service = escape_plugin_output(&origin_prefix(result, several_services, ' '));
    let acknowledged = result.acknowledgement.as_ref().map(|(record, terms)| {
        format!(
            " (acknowledged by {} until {}: {})",
            escape_plugin_output(&record.actor),
            terms.expires_at,
            escape_plugin_output(&record.reason)
        )
    });

    let name = result.name;
    let state = result.state.name();
    let message = escape_plugin_output(&result.message);
    format!(
        "{service}{name} {state}: {message}{}",
        acknowledged.unwrap_or_default()
    )
}

/// Formats the suggested command for the end of a line, where it is easy to copy.
fn command_suffix(result: &CheckResult) -> String {
    format!(": {}", escape_plugin_output(&format_command(result)))
}

pub(super) fn format_command(result: &CheckResult) -> String {
    SuggestedCommand::new(&result.command)
        .for_service(result.service.as_str())
        .in_profile(result.profile.as_deref())
        .line()
}

fn summary(worst: CheckState, results: &[CheckResult]) -> Summary {
    let mut summary = Summary::new();
    summary.insert("state".to_owned(), json!(worst.json_name()));
    for state in CheckState::ALL {
        let count = count_unacknowledged(results, state);
        summary.insert(state.json_name().to_owned(), json!(count));
    }

    let acknowledged = count_acknowledged(results);
    summary.insert("acknowledged".to_owned(), json!(acknowledged));
    summary
}

#[allow(
    clippy::cast_possible_truncation,
    reason = "a count of rows or seconds"
)]
pub(super) fn whole_number(measurement: &Measurement) -> Option<i64> {
    measurement.value.number().map(|number| number as i64)
}

fn range_cell(range: Option<&ThresholdRange>) -> Cell {
    range.map(ThresholdRange::to_string).into()
}

fn acknowledged_by(result: &CheckResult) -> Option<String> {
    let (record, _) = result.acknowledgement.as_ref()?;
    Some(record.actor.clone())
}

fn acknowledged_until(result: &CheckResult) -> Option<Instant> {
    let (_, terms) = result.acknowledgement.as_ref()?;
    Some(terms.expires_at)
}

fn acknowledged_reason(result: &CheckResult) -> Option<String> {
    let (record, _) = result.acknowledgement.as_ref()?;
    Some(record.reason.clone())
}

const MEASUREMENT_COLUMNS: &[Field<Measurement>] = &fields!(|measurement| {
    /// name of the measurement, as used with -w and -c
    label,
    /// measured value; null if unknown
    value: whole_number(measurement),
    /// s for seconds, empty for a count
    unit: measurement.unit.uom(),
    /// warning threshold: alerts outside this range (inside, with @)
    warning: range_cell(measurement.thresholds.warning.as_ref()),
    /// critical threshold: alerts outside this range
    critical: range_cell(measurement.thresholds.critical.as_ref()),
    /// ok, warning, unknown or critical
    state: measurement.state().json_name(),
});

/// The report of `check` in machine formats.
pub static KIND: ReportKind<CheckResult> = ReportKind {
    name: "check",
    version: 1,
    doc: "The result of one check for one service",
    columns: &fields!(|result| {
        Column::SERVICE: result.service,
        /// check name
        check: result.name.into_str(),
        /// ok, warning, unknown or critical, whether or not it is acknowledged
        state: result.state.json_name(),
        /// the result, or why the check could not run
        message,
        /// command to investigate or fix the problem
        command: format_command(result),
        /// who acknowledged the check; null if nobody did or it has since gotten worse
        acknowledged_by: acknowledged_by(result),
        /// when the acknowledgement expires
        [future_time] acknowledged_until: acknowledged_until(result),
        /// reason for the acknowledgement
        acknowledged_reason: acknowledged_reason(result),
        /// the measurements
        [rows_of(&MEASUREMENT_COLUMNS)]
        measures: NestedRows::new(MEASUREMENT_COLUMNS, &result.measurements),
    }),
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
