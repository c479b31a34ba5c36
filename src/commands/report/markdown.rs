//! The report as Markdown, for a ticket or a job summary. It has no charts.

use super::incident::{Incident, Part};
use super::summary::{self, Figure, grouped};
use super::time_format::Clock;
use crate::output::format::markdown::{code, table, text};
use crate::output::format::short_error;

pub(super) fn document(incidents: &[Incident], missing: &[String], clock: Clock) -> String {
    let missing = missing.iter().map(|why| format!("> {}\n", text(why)));
    missing
        .chain(incidents.iter().map(|incident| service(incident, clock)))
        .collect::<Vec<_>>()
        .join("\n")
}

fn service(incident: &Incident, clock: Clock) -> String {
    let mut document = format!(
        "# Incident report: {}\n\n{}\n",
        text(&incident.name()),
        clock.window(&incident.window)
    );
    let mut section =
        |title: &str, parts: &[Part], headings: &[&str], rows: Vec<Vec<String>>, empty: &str| {
            let body = if rows.is_empty() {
                format!("{empty}\n")
            } else {
                table(headings, rows)
            };
            let gaps = incident
                .left_out
                .iter()
                .filter(|gap| parts.contains(&gap.part));
            document += &format!("\n## {title}\n\n{body}");

            document.extend(gaps.map(|gap| format!("\n> {}\n", text(&gap.why))));
        };

    let none = |known: bool, sentence| if known { sentence } else { "Unknown." };

    let tasks = incident
        .needs
        .iter()
        .flatten()
        .map(|task| vec![task.state.to_owned(), text(&task.text), code(&task.command)]);
    section(
        "Needs attention",
        &[Part::Needs],
        &["State", "Problem", "Command"],
        tasks.collect(),
        &summary::verdict(incident).1,
    );

    let holds = incident.on_hold.iter().map(|hold| {
        let since = hold
            .since
            .map(|since| clock.short(since))
            .unwrap_or_default();

        vec![
            text(&hold.what),
            text(hold.actor.as_deref().unwrap_or_default()),
            since,
            text(&hold.reason),
            code(&hold.command),
        ]
    });

    section(
        "On hold",
        &[Part::OnHold],
        &["What", "By", "Since", "Reason", "Command"],
        holds.collect(),
        summary::no_holds(incident),
    );

    let changes = incident.changes.iter().flatten().map(|change| {
        let remarks = [
            Some(change.result.clone()),
            (change.state != "settled").then(|| change.state.clone()),
            change
                .approval_skipped
                .then(|| "approval skipped".to_owned()),
            change.undone.map(|undone| format!("{undone} since undone")),
        ];

        let ticket = change
            .ticket
            .as_ref()
            .map(|ticket| format!(" ({ticket})"))
            .unwrap_or_default();

        vec![
            clock.short(change.started_at),
            text(&change.action),
            text(&change.actor),
            text(&remarks.into_iter().flatten().collect::<Vec<_>>().join("; ")),
            text(&format!("{}{ticket}", change.reason)),
            code(&change.operation_id.to_string()),
        ]
    });

    let unchanged = none(
        incident.changes.is_some(),
        "No changes were recorded in this period.",
    );
    section(
        "Actions taken",
        &[Part::Changes],
        &["When", "Action", "By", "Result", "Reason", "Operation"],
        changes.collect(),
        unchanged,
    );

    let figures = summary::figures(incident).map(
        |Figure {
             label,
             value,
             detail,
         }| {
            (
                label,
                if detail.is_empty() {
                    value
                } else {
                    format!("{value} ({detail})")
                },
            )
        },
    );

    let figures = figures
        .into_iter()
        .chain(summary::facts(incident))
        .map(|(label, value)| vec![label.to_owned(), text(&value)]);
    section(
        "Impact",
        &[
            Part::DeadLetters,
            Part::StuckStreams,
            Part::Backlog,
            Part::Money,
        ],
        &["Figure", "Value"],
        figures.collect(),
        "",
    );

    let errors = incident
        .errors
        .iter()
        .flat_map(|errors| &errors.rows)
        .map(|group| {
            let error = if group.error.is_empty() {
                "No error text"
            } else {
                short_error(&group.error)
            };

            vec![
                grouped(group.count),
                grouped(group.needs_decision),
                text(error),
                clock.short(group.last_seen),
                code(&group.command),
            ]
        });

    let no_errors = none(
        incident.errors.is_some(),
        "No dead letters were found in this period.",
    );
    section(
        "Most frequent errors",
        &[Part::Errors],
        &[
            "Count:",
            "Need a decision:",
            "Error",
            "Last seen",
            "Example",
        ],
        errors.collect(),
        no_errors,
    );

    let tenants = incident
        .tenants
        .iter()
        .flat_map(|tenants| &tenants.rows)
        .map(|row| {
            vec![
                text(row.tenant.as_deref().unwrap_or("(no tenant)")),
                grouped(row.count),
                grouped(row.not_recovered),
            ]
        });
    let no_tenants = none(incident.tenants.is_some(), "None.");
    section(
        "Most affected tenants",
        &[Part::Customers],
        &["Tenant", "Dead letters:", "Not recovered:"],
        tenants.collect(),
        no_tenants,
    );

    document
}
