//! The report as Markdown, for a ticket or a job summary. It has no charts.

use super::incident::{ErrorGroup, Incident, ReportPart, ReportedChange, ReportedHold};
use super::summary::{self, grouped};
use super::time_format::ReportZone;
use crate::output::format::markdown::{code, table, text};

pub(super) fn document(incidents: &[Incident], missing: &[String], clock: ReportZone) -> String {
    let mut blocks: Vec<String> = missing
        .iter()
        .map(|why| format!("> {}\n", text(why)))
        .collect();
    blocks.extend(incidents.iter().map(|incident| service(incident, clock)));
    blocks.join("\n")
}

fn service(incident: &Incident, clock: ReportZone) -> String {
    let mut document = format!(
        "# Incident report: {}\n\n{}\n",
        text(&incident.name()),
        clock.window(&incident.window)
    );

    let impact_parts = [
        ReportPart::DeadLetters,
        ReportPart::StuckStreams,
        ReportPart::Backlog,
        ReportPart::Money,
    ];
    let sections: [(&str, String, &[ReportPart]); 6] = [
        ("Needs attention", tasks(incident), &[ReportPart::Needs]),
        ("On hold", holds(incident, clock), &[ReportPart::OnHold]),
        (
            "Actions taken",
            changes(incident, clock),
            &[ReportPart::Changes],
        ),
        ("Impact", impact(incident), &impact_parts),
        (
            "Most frequent errors",
            errors(incident, clock),
            &[ReportPart::Errors],
        ),
        (
            "Most affected tenants",
            tenants(incident),
            &[ReportPart::Customers],
        ),
    ];
    for (title, body, parts) in sections {
        document += &format!("\n## {title}\n\n{body}");
        for gap in &incident.left_out {
            if parts.contains(&gap.part) {
                document += &format!("\n> {}\n", text(&gap.why));
            }
        }
    }

    document
}

/// The body of a section whose part could not be read.
const UNKNOWN: &str = "Unknown.\n";

/// Renders a table, or the sentence `empty` if there are no rows.
fn table_or(empty: &str, headings: &[&str], rows: impl Iterator<Item = Vec<String>>) -> String {
    let rows: Vec<Vec<String>> = rows.collect();
    if rows.is_empty() {
        format!("{empty}\n")
    } else {
        table(headings, rows)
    }
}

fn tasks(incident: &Incident) -> String {
    let (_, verdict) = summary::verdict(incident);
    let rows = incident
        .needs
        .iter()
        .flatten()
        .map(|task| vec![task.state.to_owned(), text(&task.text), code(&task.command)]);
    table_or(&verdict, &["State", "Problem", "Command"], rows)
}

fn holds(incident: &Incident, clock: ReportZone) -> String {
    table_or(
        summary::no_holds(incident),
        &["What", "By", "Since", "Reason", "Command"],
        incident.on_hold.iter().map(|hold| hold_row(hold, clock)),
    )
}

fn hold_row(hold: &ReportedHold, clock: ReportZone) -> Vec<String> {
    let since = hold.since.map(|since| clock.short(since));
    vec![
        text(&hold.what),
        text(hold.actor.as_deref().unwrap_or_default()),
        since.unwrap_or_default(),
        text(&hold.reason),
        code(&hold.command),
    ]
}

fn changes(incident: &Incident, clock: ReportZone) -> String {
    let Some(changes) = &incident.changes else {
        return UNKNOWN.to_owned();
    };
    table_or(
        "No changes were recorded in this period.",
        &["When", "Action", "By", "Result", "Reason", "Operation"],
        changes.iter().map(|change| change_row(change, clock)),
    )
}

fn change_row(change: &ReportedChange, clock: ReportZone) -> Vec<String> {
    let mut remarks = vec![change.result.clone()];
    if change.state != "settled" {
        remarks.push(change.state.clone());
    }
    if change.approval_skipped {
        remarks.push("approval skipped".to_owned());
    }
    if let Some(undone) = change.undone {
        remarks.push(format!("{undone} since undone"));
    }

    let reason = match &change.ticket {
        Some(ticket) => format!("{} ({ticket})", change.reason),
        None => change.reason.clone(),
    };

    vec![
        clock.short(change.started_at),
        text(&change.action),
        text(&change.actor),
        text(&remarks.join("; ")),
        text(&reason),
        code(&change.operation_id.to_string()),
    ]
}

fn impact(incident: &Incident) -> String {
    let rows: Vec<Vec<String>> = summary::figures_and_facts(incident)
        .into_iter()
        .map(|(label, value)| vec![label.to_owned(), text(&value)])
        .collect();
    table(&["Figure", "Value"], rows)
}

fn errors(incident: &Incident, clock: ReportZone) -> String {
    let Some(errors) = &incident.errors else {
        return UNKNOWN.to_owned();
    };
    table_or(
        "No dead letters were found in this period.",
        &[
            "Count:",
            "Need a decision:",
            "Error",
            "Last seen",
            "Example",
        ],
        errors.rows.iter().map(|group| error_row(group, clock)),
    )
}

fn error_row(group: &ErrorGroup, clock: ReportZone) -> Vec<String> {
    vec![
        grouped(group.count),
        grouped(group.needs_decision),
        text(summary::error_text(group)),
        clock.short(group.last_seen),
        code(&group.command),
    ]
}

fn tenants(incident: &Incident) -> String {
    let Some(tenants) = &incident.tenants else {
        return UNKNOWN.to_owned();
    };
    let rows = tenants.rows.iter().map(|row| {
        vec![
            text(row.tenant.as_deref().unwrap_or("(no tenant)")),
            grouped(row.count),
            grouped(row.not_recovered),
        ]
    });
    table_or(
        "None.",
        &["Tenant", "Dead letters:", "Not recovered:"],
        rows,
    )
}
