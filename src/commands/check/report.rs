//! The output of `check`: a status line with performance data followed by details, or an ordinary
//! report.

use std::cmp::Reverse;

use serde_json::json;

use crate::domain::alert::{Alert, Problem};
use crate::domain::check::{Measured, Range, State, Unit, Value, perfdata, plain};
use crate::error::{Error, ExitStatus, Result};
use crate::health::evaluate::Finding;
use crate::invocation::suggest::Command;
use crate::output::format::{
    Column, Field, Format, Kind, Recorded, Rows, Shape, Summary, markdown,
};
use crate::output::terminal::Console;
use crate::session::context::Context;
use crate::session::fleet::Fleet;

/// Prints the findings and returns the exit code of the worst.
pub(super) fn report(context: &mut Context<'_>, findings: Vec<Finding>) -> Result<ExitStatus> {
    let worst = worst(&findings);
    if context.console.layout().format == Format::Table {
        let text = text(context.store.scope().several(), worst, findings);
        context.console.print(&text)?;
    } else if context.console.layout().format == Format::Markdown {
        context
            .console
            .print(&markdown_table(context.store.scope().several(), findings))?;
    } else {
        let summary = summary(worst, &findings);
        context.emit(&KIND, &findings, &summary)?;
    }
    Ok(status(worst))
}

pub(super) fn report_fleet(fleet: &mut Fleet<'_>, findings: Vec<Finding>) -> Result<ExitStatus> {
    let worst = worst(&findings);
    let layout = fleet.console.layout();
    if layout.is_for_people() {
        let text = text(layout.several_services, worst, findings);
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
pub(super) fn alert(subject: String, several: bool, findings: &[Finding]) -> Alert {
    let problems = findings
        .iter()
        .filter(|finding| finding.counts_as() != State::Ok)
        .map(|finding| {
            let (text, first) = finding
                .need
                .as_ref()
                .map_or((&finding.message, &finding.command), |need| {
                    (&need.text, &need.command)
                });

            let remedy = finding
                .need
                .as_ref()
                .and_then(|need| need.remedy.as_ref())
                .map(|remedy| format!(". {remedy}"));
            let counts = finding
                .measured
                .iter()
                .filter(|one| one.unit == Unit::Count && one.state() != State::Ok);

            Problem {
                key: Some(format!("{}{}", origin(finding, several, '/'), finding.name)),
                state: finding.state,
                count: counts.filter_map(whole_number).sum(),
                text: format!(
                    "{}{text}{}",
                    origin(finding, several, ' '),
                    remedy.unwrap_or_default()
                ),
                command: Some(
                    Command::new(first)
                        .of(finding.service.as_str())
                        .in_profile(finding.profile.as_deref())
                        .line(),
                ),
            }
        });

    let acknowledged = findings
        .iter()
        .filter(|finding| finding.acknowledged.is_some());
    let notes = acknowledged
        .map(|finding| describe(finding, several))
        .collect();

    Alert {
        problems: problems.collect(),
        notes,
        ..Alert::new("check", subject)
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

/// The names that tell a finding from the same one of other services, each followed by `separator`.
fn origin(finding: &Finding, several: bool, separator: char) -> String {
    let service = Some(&finding.service).filter(|service| several && !service.is_empty());
    finding
        .profile
        .iter()
        .chain(service)
        .map(|name| format!("{name}{separator}"))
        .collect()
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

fn text(several: bool, worst: State, mut findings: Vec<Finding>) -> String {
    let numbers: Vec<Measured> = findings
        .iter()
        .flat_map(|finding| labelled(finding, several))
        .collect();
    findings.sort_by_key(|finding| Reverse((finding.counts_as(), finding.state)));

    let lines: Vec<String> = findings
        .iter()
        .map(|finding| format!("{}\n", line(finding, several)))
        .collect();

    let first = match findings.as_slice() {
        [only] => line(only, several),
        [first, ..] if worst != State::Ok => {
            format!(
                "{}; {}{}",
                tally(&findings),
                describe(first, several),
                command_suffix(first)
            )
        }
        _ => tally(&findings),
    };

    let rest = if findings.len() > 1 {
        lines.concat()
    } else {
        String::new()
    };

    format!(
        "WHIZBANG {}: {first} | {}\n{rest}",
        worst.name(),
        perfdata(&numbers)
    )
}

fn markdown_table(several: bool, mut findings: Vec<Finding>) -> String {
    findings.sort_by_key(|finding| Reverse((finding.counts_as(), finding.state)));
    let row = |finding: &Finding| {
        let acknowledged = if finding.acknowledged.is_some() {
            " (acknowledged)"
        } else {
            ""
        };

        vec![
            markdown::text(&format!(
                "{}{}",
                origin(finding, several, ' '),
                finding.name
            )),
            format!("{}{acknowledged}", finding.state.name()),
            markdown::text(&finding.message),
            if finding.state == State::Ok {
                String::new()
            } else {
                markdown::code(&command(finding))
            },
        ]
    };

    let table = markdown::table(
        &["Check", "State", "Result", "Command"],
        findings.iter().map(row),
    );

    format!(
        "**{}**: {}\n\n{table}",
        worst(&findings).name(),
        tally(&findings)
    )
}

/// A check's measurements, prefixed with the service if there are several services.
fn labelled(finding: &Finding, several: bool) -> Vec<Measured> {
    let label = |one: &Measured| format!("{}{}", origin(finding, several, '/'), one.label);
    // Performance data cannot say "at least", and a graph would show the size of the part as the
    // count.
    let known = |one: &Measured| {
        if finding.partial {
            Measured {
                value: Value::Unknown,
                ..one.clone()
            }
        } else {
            one.clone()
        }
    };

    finding
        .measured
        .iter()
        .map(|one| Measured {
            label: label(one),
            ..known(one)
        })
        .collect()
}

/// `1 critical, 2 warning, 5 ok`.
fn tally(findings: &[Finding]) -> String {
    let count = |state: State| {
        findings
            .iter()
            .filter(|finding| finding.acknowledged.is_none() && finding.state == state)
            .count()
    };

    let mut parts: Vec<String> = State::ALL
        .into_iter()
        .rev()
        .filter(|state| count(*state) > 0)
        .map(|state| format!("{} {}", count(state), state.word()))
        .collect();

    let acknowledged = findings
        .iter()
        .filter(|finding| finding.acknowledged.is_some())
        .count();
    if acknowledged > 0 {
        parts.push(format!("{acknowledged} acknowledged"));
    }

    parts.join(", ")
}

/// `poison WARNING: 3 poison candidates ..: whizbang poison list`.
fn line(finding: &Finding, several: bool) -> String {
    let text = describe(finding, several);
    match finding.state {
        State::Ok => text,
        _ => format!("{text}{}", command_suffix(finding)),
    }
}

fn describe(finding: &Finding, several: bool) -> String {
    let service = plain(&origin(finding, several, ' '));
    let acknowledged = finding.acknowledged.as_ref().map(|(by, known)| {
        format!(
            " (acknowledged by {} until {}: {})",
            plain(&by.actor),
            known.until,
            plain(&by.reason)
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
        let of = |finding: &&Finding| finding.acknowledged.is_none() && finding.state == state;
        summary.insert(
            state.word().to_owned(),
            json!(findings.iter().filter(of).count()),
        );
    }

    let acknowledged = findings
        .iter()
        .filter(|finding| finding.acknowledged.is_some())
        .count();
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
    .shows(|measured| {
        measured
            .thresholds
            .warning
            .as_ref()
            .map(Range::to_string)
            .into()
    }),
    Column::new("critical", "critical threshold: alerts outside this range").shows(|measured| {
        measured
            .thresholds
            .critical
            .as_ref()
            .map(Range::to_string)
            .into()
    }),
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
        .shows(|finding| {
            finding
                .acknowledged
                .as_ref()
                .map(|(by, _)| by.actor.clone())
                .into()
        }),
        Column::new("acknowledged_until", "when the acknowledgement expires")
            .ahead()
            .shows(|finding| {
                finding
                    .acknowledged
                    .as_ref()
                    .map(|(_, terms)| terms.until)
                    .into()
            }),
        Column::new("acknowledged_reason", "reason for the acknowledgement").shows(|finding| {
            finding
                .acknowledged
                .as_ref()
                .map(|(by, _)| by.reason.clone())
                .into()
        }),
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
