//! Draws verdicts for people: whether another attempt can help, and how whizbang knows.

use super::ClassificationRow;
use crate::domain::error_text::simple_name;
use crate::domain::judgement::{ErrorCause, Judgement, RuleBasis};
use crate::domain::signature::normalize_error;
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
            ("Rule", Some(Text::data(describe_rule(judgement)))),
        ];

        screen.heading(cause.advice(row.error.as_deref()));
        screen.gap().indented(|body| {
            body.append(error_excerpt::draw(row.error.as_deref()))
                .gap()
                .fields(reasons.into_iter().chain(subject));
        });
    }

    if let Some(rule) = rows.iter().find_map(draw_rule) {
        screen.gap().append(rule);
    }
    screen
}

/// Offers a rule for an error about which only the team can decide.
fn draw_rule(row: &ClassificationRow) -> Option<Screen> {
    let judgement = row.judgement.as_ref()?;
    if judgement.basis == RuleBasis::Configured {
        return None;
    }
    let signature = row.signature.as_deref()?;
    let mut lines = vec!["[[classify]]".to_owned()];
    let introduction = match judgement.cause {
        ErrorCause::Unknown => {
            lines.extend([
                format!("name = \"error-{signature}\""),
                format!("signature = \"{signature}\""),
                r#"verdict = "retry"  # or "quarantine" if it needs a fix"#.to_owned(),
            ]);
            // The signature masks quoted text, which may be all that tells a refusal from an outage.
            if row.error.as_deref().is_some_and(has_quoted_text) {
                let placeholder =
                    r#"error_contains = "REASON"  # the quoted words that give the cause"#;
                lines.push(placeholder.to_owned());
            }
            "Once you know the cause, add a rule to your team's configuration file:"
        }
        // A signature masks the provider's reason, so it would also match a timeout.
        ErrorCause::Rejected => {
            let phrase = row.rejection.as_deref()?;
            let message_type = row.message_type.as_deref().map(short_type);
            // Names must be unique, and a team may need this rule for several types.
            let name = format!("{} {phrase}", message_type.as_deref().unwrap_or_default());
            let words = name.split(|c: char| !c.is_ascii_alphanumeric());
            let name = Vec::from_iter(words.filter(|word| !word.is_empty())).join("-");
            lines.push(format!("name = \"{}\"", name.to_lowercase()));
            lines.push(r#"verdict = "compensate""#.to_owned());
            lines.extend(message_type.map(|name| format!("message_type = \"{name}\"")));
            let exception = row.exceptions.first().map(|name| simple_name(name));
            lines.extend(exception.map(|name| format!("exception = \"{name}\"")));
            lines.push(format!("error_contains = \"{phrase}\""));
            "If this error is always final, a rule in your team's configuration file lets a job \
             refund such sagas. It matches every error with these words, even one that goes on \
             with \"try again later\", so include the provider's reason:"
        }
        _ => return None,
    };

    let mut screen = Screen::default();
    screen.line(introduction);
    screen.indented(|rule| {
        rule.lines(lines.into_iter().map(Text::data));
    });
    Some(screen)
}

fn has_quoted_text(error: &str) -> bool {
    let masked = normalize_error(error);
    masked.contains("<quoted>") || masked.contains("<json>")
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

fn describe_rule(judgement: &Judgement) -> String {
    let origin = match judgement.basis {
        RuleBasis::BuiltIn => "built in",
        RuleBasis::Signature | RuleBasis::Configured => "from your configuration",
    };
    format!("{} ({origin})", judgement.rule)
}
