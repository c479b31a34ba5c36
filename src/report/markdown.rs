//! Renders the report as Markdown, for a ticket or a job summary. It has no charts, and doesn't
//! list customers.

use super::incident::Incident;
use super::sections::{self, CustomerNames, RowValue, Section, SectionBody, SectionTable};
use super::summary::{self, format_number};
use super::time_format::ReportZone;
use crate::output::format::markdown::{code, table, text};

pub(super) fn render(incidents: &[Incident], unreachable: &[String], zone: ReportZone) -> String {
    let mut blocks: Vec<String> = unreachable.iter().map(|why| render_note(why)).collect();
    for incident in incidents {
        blocks.extend([
            format!("# Incident report: {}\n", text(&incident.name())),
            render_paragraph(&summary::verdict(incident).text),
            format!("{}\n", zone.format_window(&incident.window)),
        ]);
        blocks.extend(summary::notes(incident).into_iter().map(render_note));

        let sections = sections::describe(incident, zone, CustomerNames::Omitted);
        blocks.extend(sections.iter().map(|it| render_section(it, incident)));
    }
    blocks.join("\n")
}

fn render_paragraph(sentences: &str) -> String {
    format!("{}\n", text(sentences))
}

fn render_note(note: &str) -> String {
    format!("> {}\n", text(note))
}

fn render_section(section: &Section, incident: &Incident) -> String {
    let mut blocks = vec![format!("## {}\n", section.title)];
    blocks.extend(section.about.map(render_paragraph));

    match &section.body {
        SectionBody::Sentence(sentence) => blocks.push(render_paragraph(sentence)),
        SectionBody::Table(table) => {
            blocks.push(render_table(table));
            blocks.extend(table.footnote.as_deref().map(render_paragraph));
        }
        SectionBody::Impact => blocks.push(render_figures(incident)),
    }

    blocks.extend(section.gaps(incident).map(render_note));
    blocks.join("\n")
}

fn render_figures(incident: &Incident) -> String {
    let figures = summary::figures_and_facts(incident).into_iter();
    let rows = figures.map(|(label, value)| vec![label.to_owned(), text(&value)]);
    table(&["Figure", "Value"], rows)
}

/// Renders a table, with the commands in its last column.
fn render_table(content: &SectionTable) -> String {
    let mut headings = Vec::new();
    for (column, heading) in content.headings.iter().enumerate() {
        let alignment = if content.is_numeric(column) { ":" } else { "" };
        headings.push(format!("{heading}{alignment}"));
    }
    if content.rows.iter().any(|row| row.command.is_some()) {
        headings.push("Command".to_owned());
    }

    let rows = content.rows.iter().map(|row| {
        let values = row.values.iter().map(render_value);
        values.chain(row.command.as_deref().map(code)).collect()
    });
    table(&headings, rows)
}

fn render_value(value: &RowValue) -> String {
    match value {
        RowValue::Text(line) | RowValue::Prose(line) | RowValue::Time(line) => text(line),
        RowValue::Code(line) => code(line),
        RowValue::Count(count) | RowValue::Meter { count, .. } => format_number(count),
        RowValue::State(state) => text(state),
        RowValue::Remark { text: remark, .. } => format!("({})", text(remark)),
        RowValue::Several(values) => Vec::from_iter(values.iter().map(render_value)).join(" "),
    }
}
