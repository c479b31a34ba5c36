//! Draws verdicts for people: whether another attempt can help, and how whizbang knows.

use super::ClassificationRow;
use crate::domain::judgement::{ErrorCause, Judgement};
use crate::domain::tables::WorkTable;
use crate::output::format::{Layout, Screen, Text, short_type};
use crate::reporting::error_excerpt;

pub(super) fn draw(rows: &[ClassificationRow], layout: &Layout) -> Screen {
    let mut screen = Screen::default();
    for row in rows {
        let service = row.service.as_ref().filter(|_| layout.has_several_services);
        let subject = [
            ("Message", describe_message(row).map(Text::from)),
            ("Service", service.map(Text::data)),
        ];

        let Some(judgement) = &row.judgement else {
            screen.heading("The message hasn't failed, so there is nothing to classify.");
            screen.gap().indented(|body| {
                body.fields(subject);
            });
            continue;
        };

        let cause = judgement.cause;
        let reasons = [
            ("Cause", Some(Text::from(cause.label()))),
            ("Evidence", Some(Text::data(&judgement.why))),
            ("Rule", Some(Text::data(describe_rule(row, judgement)))),
        ];

        screen.heading(cause.advice());
        screen.gap().indented(|body| {
            body.append(error_excerpt::draw(row.error.as_deref()))
                .gap()
                .fields(reasons.into_iter().chain(subject));
        });
    }

    let is_unknown = |row: &&ClassificationRow| {
        row.judgement.as_ref().map(|judgement| judgement.cause) == Some(ErrorCause::Unknown)
    };
    let mut unknown = rows.iter().filter(is_unknown);
    if let Some(signature) = unknown.find_map(|row| row.signature.as_deref()) {
        screen.gap().append(draw_rule(signature));
    }
    screen
}

fn draw_rule(signature: &str) -> Screen {
    let mut screen = Screen::default();
    screen.line("Once you know the cause, add a rule to your team's configuration file:");
    screen.indented(|rule| {
        rule.lines(
            [
                "[[classify]]".to_owned(),
                format!("name = \"error-{signature}\""),
                format!("signature = \"{signature}\""),
                "verdict = \"retry\"  # or \"quarantine\" if it needs a fix".to_owned(),
            ]
            .map(Text::data),
        );
    });
    screen
}

/// Names a stored message and says where it is. An error on standard input has no message.
fn describe_message(row: &ClassificationRow) -> Option<String> {
    let id = row.dead_letter_id.or(row.message_id)?;
    let name = short_type(row.message_type.as_deref().unwrap_or("message"));

    let place = match row.table.as_deref()? {
        _ if row.dead_letter_id.is_some() => "dead letters",
        table if table == WorkTable::Perspective.name() => "projection queue",
        table => table,
    };
    Some(format!("{name} {id}, in the {place}"))
}

fn describe_rule(row: &ClassificationRow, judgement: &Judgement) -> String {
    // The rule that matched is the last one that was tried.
    let origin = match row.rules.last() {
        Some(rule) if rule.is_configured => "from your configuration",
        _ => "built in",
    };
    format!("{} ({origin})", judgement.rule)
}
