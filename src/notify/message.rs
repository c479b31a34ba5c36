//! Renders an alert for Slack, Teams or a program. Texts go into fields that are not interpreted as
//! markup.

use std::cmp::Reverse;

use serde_json::{Value, json};

use crate::base::text::{counted, escape_terminal};
use crate::domain::alert::{Alert, AlertEvent};
use crate::settings::WebhookFormat;

/// The size limit of a message. Teams has the lowest limit, at about 28 KB.
const MAX_BODY_BYTES: usize = 24_000;
/// The length limit of one text. Escaping makes a text up to five times as long, and a Slack
/// section holds 3,000 characters.
const MAX_TEXT_CHARS: usize = 500;
/// The maximum number of problems to show, and likewise of notes. A Slack message has at most 50
/// blocks. Each problem takes two, and each note one.
const MAX_ENTRIES: usize = 14;
const MAX_TENANTS: usize = 5;

enum MessageBlock {
    Text(String),
    Command(String),
}

/// Renders the request body, with as many problems and notes as the size limit allows.
pub(super) fn render_body(format: WebhookFormat, alert: &Alert, event: AlertEvent) -> String {
    let mut alert = alert.clone();
    alert.problems.sort_by_key(|problem| Reverse(problem.state));
    alert.tenants.retain(|(_, count)| *count > 0);
    alert.tenants.sort_by_key(|(_, count)| Reverse(*count));

    let render = |max_entries: usize| match format {
        WebhookFormat::Slack => render_slack(
            &format_title(&alert, event),
            &build_blocks(&alert, max_entries),
        ),
        WebhookFormat::Teams => render_teams(
            &format_title(&alert, event),
            &build_blocks(&alert, max_entries),
        ),
        WebhookFormat::Json => render_json(&alert, event, max_entries),
    };

    (0..=MAX_ENTRIES)
        .rev()
        .map(|max_entries| render(max_entries).to_string())
        .find(|body| body.len() <= MAX_BODY_BYTES)
        .unwrap_or_default()
}

fn format_title(alert: &Alert, event: AlertEvent) -> String {
    let subject = &alert.subject;
    let source = alert.source;
    let problems = counted(alert.problems.len(), "problem", "problems");
    let state = alert.state().name();

    let title = match event {
        AlertEvent::Problem => format!("{state}: {problems} in {subject} (whizbang {source})"),
        AlertEvent::Worse => {
            format!("{state}, getting worse: {problems} in {subject} (whizbang {source})")
        }
        AlertEvent::Resolved => {
            format!("Resolved: whizbang {source} no longer reports problems in {subject}")
        }
        AlertEvent::Report => format!("Report on {subject}: {problems} open"),
    };
    to_short_line(&title)
}

/// Escapes control characters, and truncates the text to [`MAX_TEXT_CHARS`].
fn to_short_line(text: &str) -> String {
    let text = escape_terminal(text);
    match text.char_indices().nth(MAX_TEXT_CHARS) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.into_owned(),
    }
}

fn build_blocks(alert: &Alert, max_entries: usize) -> Vec<MessageBlock> {
    let mut blocks = Vec::new();
    for problem in alert.problems.iter().take(max_entries) {
        let text = format!("{}: {}", problem.state.name(), problem.text);
        blocks.push(MessageBlock::Text(to_short_line(&text)));
        if let Some(command) = &problem.command {
            blocks.push(MessageBlock::Command(to_short_line(command)));
        }
    }

    if !alert.tenants.is_empty() {
        blocks.push(MessageBlock::Text(to_short_line(&format_tenants(alert))));
    }
    for note in alert.notes.iter().take(max_entries) {
        blocks.push(MessageBlock::Text(to_short_line(note)));
    }

    let omitted = count_omitted(alert, max_entries);
    if omitted > 0 {
        let text = format!("{omitted} more not shown. See the command's output.");
        blocks.push(MessageBlock::Text(text));
    }
    blocks
}

fn format_tenants(alert: &Alert) -> String {
    let tenants: Vec<String> = alert
        .tenants
        .iter()
        .take(MAX_TENANTS)
        .map(|(name, count)| format!("{name} ({count})"))
        .collect();
    let suffix = if alert.tenants.len() > MAX_TENANTS {
        " and others"
    } else {
        ""
    };
    format!(
        "Tenants with recent dead letters: {}{suffix}",
        tenants.join(", ")
    )
}

fn count_omitted(alert: &Alert, max_entries: usize) -> usize {
    alert.problems.len().saturating_sub(max_entries) + alert.notes.len().saturating_sub(max_entries)
}

fn render_slack(title: &str, blocks: &[MessageBlock]) -> Value {
    let mut sections = vec![slack_text(title)];
    for block in blocks {
        sections.push(match block {
            // A backquote would end the code span.
            MessageBlock::Command(command) if !command.contains('`') => slack_code(command),
            MessageBlock::Text(text) | MessageBlock::Command(text) => slack_text(text),
        });
    }
    json!({"text": slack_escape(title), "mrkdwn": false, "blocks": sections})
}

fn slack_text(text: &str) -> Value {
    json!({
        "type": "section",
        "text": {"type": "plain_text", "text": slack_escape(text), "emoji": false},
    })
}

fn slack_code(code: &str) -> Value {
    let text = format!("`{}`", slack_escape(code));
    // `verbatim` turns off automatic links and mentions.
    json!({
        "type": "section",
        "text": {"type": "mrkdwn", "text": text, "verbatim": true},
    })
}

fn slack_escape(text: &str) -> String {
    text.replace('&', "&amp;")
        .replace('<', "&lt;")
        .replace('>', "&gt;")
}

fn render_teams(title: &str, blocks: &[MessageBlock]) -> Value {
    let mut body = vec![teams_text(title, "weight", "Bolder")];
    for block in blocks {
        body.push(match block {
            MessageBlock::Text(text) => teams_text(text, "fontType", "Default"),
            MessageBlock::Command(command) => teams_text(command, "fontType", "Monospace"),
        });
    }

    json!({
        "type": "message",
        "attachments": [{
            "contentType": "application/vnd.microsoft.card.adaptive",
            "content": {"type": "AdaptiveCard", "version": "1.4", "body": body},
        }],
    })
}

/// Renders a paragraph for Teams. It uses a `TextRun`, because a `TextBlock` would render Markdown.
fn teams_text(text: &str, style_key: &str, style_value: &str) -> Value {
    json!({
        "type": "RichTextBlock",
        "inlines": [{"type": "TextRun", "text": text, style_key: style_value}],
    })
}

fn render_json(alert: &Alert, event: AlertEvent, max_entries: usize) -> Value {
    let problems = alert.problems.iter().take(max_entries).map(|problem| {
        json!({
            "state": problem.state.json_name(),
            "text": to_short_line(&problem.text),
            "command": problem.command.as_deref().map(to_short_line),
        })
    });
    let tenants = alert
        .tenants
        .iter()
        .take(MAX_TENANTS)
        .map(|(name, count)| json!({"tenant": to_short_line(name), "dead_letters": count}));
    let notes = alert
        .notes
        .iter()
        .take(max_entries)
        .map(|note| to_short_line(note));

    json!({
        "kind": "notification",
        "version": 1,
        "event": <&str>::from(event),
        "source": alert.source,
        "subject": to_short_line(&alert.subject),
        "state": alert.state().json_name(),
        "title": format_title(alert, event),
        "problems": problems.collect::<Vec<_>>(),
        "tenants": tenants.collect::<Vec<_>>(),
        "notes": notes.collect::<Vec<_>>(),
        "omitted": count_omitted(alert, max_entries),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::alert::AlertProblem;
    use crate::domain::check::CheckState;

    #[test]
    fn a_huge_alert_fits_every_service_and_says_what_it_omits() {
        for character in ["&", "😀", "a"] {
            let text = character.repeat(5000);
            let problem = AlertProblem {
                key: None,
                state: CheckState::Warning,
                count: 0,
                text: text.clone(),
                command: Some(text.clone()),
            };

            let tenants = vec![(text.clone(), 1); 100];
            let alert = Alert {
                problems: vec![problem; 100],
                notes: vec![text.clone(); 100],
                tenants,
                ..Alert::new("check", text)
            };

            for format in [
                WebhookFormat::Slack,
                WebhookFormat::Teams,
                WebhookFormat::Json,
            ] {
                let body = render_body(format, &alert, AlertEvent::Problem);
                assert!(body.len() <= 28_000);
                assert!(body.contains("more not shown") || body.contains("omitted"));

                let message: Value = serde_json::from_str(&body).unwrap();
                let blocks = message["blocks"].as_array().cloned().unwrap_or_default();
                assert!(blocks.len() <= 50);
                for block in blocks {
                    let text = block["text"]["text"].as_str().unwrap();
                    assert!(text.chars().count() <= 3000);
                }
            }
        }
    }
}
