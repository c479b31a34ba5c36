//! Renders the report as Markdown, without charts, for a ticket or a job summary.

use super::incident::{ErrorGroup, Incident, ReportPart, ReportedChange, ReportedHold};
use super::summary::{self, format_number};
use super::time_format::ReportZone;
use crate::domain::operation::OperationState;
use crate::output::format::markdown::{code, table, text};

pub(super) fn render(incidents: &[Incident], unreachable: &[String], zone: ReportZone) -> String {
    let mut blocks: Vec<String> = unreachable
        .iter()
        .map(|why| format!("> {}\n", text(why)))
        .collect();
    blocks.extend(
        incidents
            .iter()
            .map(|incident| render_service(incident, zone)),
    );
    blocks.join("\n")
}

fn render_service(incident: &Incident, zone: ReportZone) -> String {
    let mut document = format!(
        "# Incident report: {}\n\n{}\n\n{}\n",
        text(&incident.name()),
        text(&summary::verdict(incident).text),
        zone.format_window(&incident.window)
    );

    let impact_parts = [
        ReportPart::DeadLetters,
        ReportPart::StuckStreams,
        ReportPart::Backlog,
        ReportPart::Money,
    ];
    let sections: [(&str, String, &[ReportPart]); 6] = [
        (
            "Needs attention",
            render_problems(incident),
            &[ReportPart::Needs],
        ),
        (
            "On hold",
            render_holds(incident, zone),
            &[ReportPart::OnHold],
        ),
        (
            "Actions taken",
            render_changes(incident, zone),
            &[ReportPart::Changes],
        ),
        ("Impact", render_impact(incident), &impact_parts),
        (
            "Most frequent errors",
            render_errors(incident, zone),
            &[ReportPart::Errors],
        ),
        (
            "Most affected tenants",
            render_tenants(incident),
            &[ReportPart::Customers],
        ),
    ];
    for (title, body, parts) in sections {
        document += &format!("\n## {title}\n\n{body}");
        for gap in &incident.gaps {
            if parts.contains(&gap.part) {
                document += &format!("\n> {}\n", text(&gap.explanation));
            }
        }
    }

    document
}

/// The body of a section whose part could not be read.
const UNKNOWN_SECTION: &str = "Unknown.\n";

/// Renders a table, or `empty_message` if there are no rows.
fn table_or_message(
    empty_message: &str,
    headings: &[&str],
    rows: impl Iterator<Item = Vec<String>>,
) -> String {
    let rows: Vec<Vec<String>> = rows.collect();
    if rows.is_empty() {
        format!("{empty_message}\n")
    } else {
        table(headings, rows)
    }
}

fn render_problems(incident: &Incident) -> String {
    let is_known = incident.problems.is_some() && !incident.has_gap(ReportPart::Needs);
    let message = if is_known {
        "No problems are open."
    } else {
        "Unknown."
    };
    let rows = incident.problems.iter().flatten().map(|problem| {
        vec![
            problem.state.to_owned(),
            text(&problem.text),
            code(&problem.command),
        ]
    });
    table_or_message(message, &["State", "Problem", "Command"], rows)
}

fn render_holds(incident: &Incident, zone: ReportZone) -> String {
    table_or_message(
        summary::no_holds_message(incident),
        &["What", "By", "Since", "Reason", "Command"],
        incident.on_hold.iter().map(|hold| hold_row(hold, zone)),
    )
}

fn hold_row(hold: &ReportedHold, zone: ReportZone) -> Vec<String> {
    let since = hold.since.map(|since| zone.format_short(since));
    vec![
        text(&hold.description),
        text(hold.actor.as_deref().unwrap_or_default()),
        since.unwrap_or_default(),
        text(&hold.reason),
        code(&hold.command),
    ]
}

fn render_changes(incident: &Incident, zone: ReportZone) -> String {
    let Some(changes) = &incident.changes else {
        return UNKNOWN_SECTION.to_owned();
    };
    table_or_message(
        "No changes were recorded in this period.",
        &["When", "Action", "By", "Result", "Reason", "Operation"],
        changes.iter().map(|change| change_row(change, zone)),
    )
}

fn change_row(change: &ReportedChange, zone: ReportZone) -> Vec<String> {
    let mut remarks = vec![change.item_counts.clone()];
    if change.state != OperationState::Settled {
        remarks.push(change.state.to_string());
    }
    if change.approval_skipped {
        remarks.push("approval skipped".to_owned());
    }
    if let Some(undone) = change.undone {
        remarks.push(format!("{undone} since undone"));
    }

    let mut action = text(change.action.as_str());
    if let Some(filter) = &change.filter {
        action = format!("{action} {}", code(filter));
    }
    if !change.accepted_risks.is_empty() {
        let flags = code(&change.accepted_risks.join(" "));
        action = format!("{action}, accepting the risk of {flags}");
    }

    let reason = match &change.ticket {
        Some(ticket) => format!("{} ({ticket})", change.reason),
        None => change.reason.clone(),
    };

    vec![
        zone.format_short(change.started_at),
        action,
        text(&change.actor),
        text(&remarks.join("; ")),
        text(&reason),
        code(&change.operation_id.to_string()),
    ]
}

fn render_impact(incident: &Incident) -> String {
    let rows: Vec<Vec<String>> = summary::figures_and_facts(incident)
        .into_iter()
        .map(|(label, value)| vec![label.to_owned(), text(&value)])
        .collect();
    table(&["Figure", "Value"], rows)
}

fn render_errors(incident: &Incident, zone: ReportZone) -> String {
    let Some(errors) = &incident.errors else {
        return UNKNOWN_SECTION.to_owned();
    };
    table_or_message(
        "No dead letters were found in this period.",
        &[
            "Count:",
            "Need a decision:",
            "Error",
            "Last seen",
            "Example",
        ],
        errors.rows.iter().map(|group| error_row(group, zone)),
    )
}

fn error_row(group: &ErrorGroup, zone: ReportZone) -> Vec<String> {
    vec![
        format_number(group.count),
        format_number(group.needs_decision),
        text(summary::error_text(group)),
        zone.format_short(group.last_seen),
        code(&group.command),
    ]
}

fn render_tenants(incident: &Incident) -> String {
    let Some(tenants) = &incident.tenants else {
        return UNKNOWN_SECTION.to_owned();
    };
    let rows = tenants.rows.iter().map(|row| {
        vec![
            text(row.tenant.as_deref().unwrap_or("(no tenant)")),
            format_number(row.count),
            format_number(row.not_recovered),
        ]
    });
    table_or_message(
        "None.",
        &["Tenant", "Dead letters:", "Not recovered:"],
        rows,
    )
}
