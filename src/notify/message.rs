//! Renders an alert for Slack, Teams or a program. Texts go into fields that are not interpreted as
//! markup.

use std::cmp::Reverse;

use serde_json::{Value, json};

use crate::base::text::{counted, escape_terminal};
use crate::domain::alert::{Alert, Event};
use crate::settings::WebhookFormat;

/// Teams accepts about 28 KB, which is the lowest limit.
const BODY_BYTES: usize = 24_000;
/// Escaping makes a text up to five times as long, and a Slack section holds 3,000 characters.
const TEXT_CHARACTERS: usize = 500;
/// A Slack message has at most 50 blocks. Each problem takes two, and each note one.
const MOST_ENTRIES: usize = 14;
const MOST_TENANTS: usize = 5;

enum Block {
    Text(String),
    Command(String),
}

pub(super) fn body(format: WebhookFormat, alert: &Alert, event: Event) -> String {
    let mut alert = alert.clone();
    alert.problems.sort_by_key(|problem| Reverse(problem.state));
    alert.tenants.retain(|(_, count)| *count > 0);
    alert.tenants.sort_by_key(|(_, count)| Reverse(*count));

    let render = |entries: usize| match format {
        WebhookFormat::Slack => slack(&title(&alert, event), &blocks(&alert, entries)),
        WebhookFormat::Teams => teams(&title(&alert, event), &blocks(&alert, entries)),
        WebhookFormat::Json => plain_json(&alert, event, entries),
    };
    let mut bodies = (0..=MOST_ENTRIES)
        .rev()
        .map(|entries| render(entries).to_string());

    bodies
        .find(|body| body.len() <= BODY_BYTES)
        .unwrap_or_default()
}

fn title(alert: &Alert, event: Event) -> String {
    let subject = &alert.subject;
    let source = alert.source;
    let problems = counted(alert.problems.len(), "problem", "problems");
    short(&match event {
        Event::Problem => format!(
            "{}: {problems} in {subject} (whizbang {source})",
            alert.state().name()
        ),
        Event::Worse => {
            format!(
                "{}, getting worse: {problems} in {subject} (whizbang {source})",
                alert.state().name()
            )
        }
        Event::Resolved => {
            format!("Resolved: whizbang {source} no longer reports problems in {subject}")
        }
        Event::Report => format!("Report on {subject}: {problems} open"),
    })
}

/// One line of limited length.
fn short(text: &str) -> String {
    let text = escape_terminal(text);
    let ellipsis = text.chars().nth(TEXT_CHARACTERS).map(|_| '…');
    text.chars().take(TEXT_CHARACTERS).chain(ellipsis).collect()
}

fn blocks(alert: &Alert, entries: usize) -> Vec<Block> {
    let mut blocks = Vec::new();
    for problem in alert.problems.iter().take(entries) {
        blocks.push(Block::Text(short(&format!(
            "{}: {}",
            problem.state.name(),
            problem.text
        ))));
        blocks.extend(problem.command.as_deref().map(short).map(Block::Command));
    }

    if !alert.tenants.is_empty() {
        let tenants: Vec<String> = alert
            .tenants
            .iter()
            .take(MOST_TENANTS)
            .map(|(name, count)| format!("{name} ({count})"))
            .collect();

        let more = if alert.tenants.len() > MOST_TENANTS {
            " and others"
        } else {
            ""
        };

        blocks.push(Block::Text(short(&format!(
            "Tenants with recent dead letters: {}{more}",
            tenants.join(", ")
        ))));
    }

    blocks.extend(
        alert
            .notes
            .iter()
            .take(entries)
            .map(|note| Block::Text(short(note))),
    );

    blocks.extend(match omitted(alert, entries) {
        0 => None,
        more => Some(Block::Text(format!(
            "{more} more not shown. See the command's output."
        ))),
    });

    blocks
}

fn omitted(alert: &Alert, entries: usize) -> usize {
    alert.problems.len().saturating_sub(entries) + alert.notes.len().saturating_sub(entries)
}

fn slack(title: &str, blocks: &[Block]) -> Value {
    let escaped = |text: &str| {
        text.replace('&', "&amp;")
            .replace('<', "&lt;")
            .replace('>', "&gt;")
    };
    let plain = |text: &str| json!({"type": "section", "text": {"type": "plain_text", "text": escaped(text), "emoji": false}});
    let block = |block: &Block| match block {
        // A backquote would end the code span. `verbatim` turns off automatic links and mentions.
        Block::Command(command) if !command.contains('`') => {
            json!({"type": "section", "text": {"type": "mrkdwn", "text": format!("`{}`", escaped(command)), "verbatim": true}})
        }
        Block::Text(text) | Block::Command(text) => plain(text),
    };

    let blocks: Vec<Value> = [plain(title)]
        .into_iter()
        .chain(blocks.iter().map(block))
        .collect();
    json!({"text": escaped(title), "mrkdwn": false, "blocks": blocks})
}

/// Unlike a `TextBlock`, a `TextRun` doesn't render Markdown.
fn teams(title: &str, blocks: &[Block]) -> Value {
    let run = |text: &str, key: &str, value: &str| json!({"type": "RichTextBlock", "inlines": [{"type": "TextRun", "text": text, key: value}]});
    let block = |block: &Block| match block {
        Block::Text(text) => run(text, "fontType", "Default"),
        Block::Command(command) => run(command, "fontType", "Monospace"),
    };
    let body: Vec<Value> = [run(title, "weight", "Bolder")]
        .into_iter()
        .chain(blocks.iter().map(block))
        .collect();

    json!({"type": "message", "attachments": [{
        "contentType": "application/vnd.microsoft.card.adaptive",
        "content": {"type": "AdaptiveCard", "version": "1.4", "body": body},
    }]})
}

fn plain_json(alert: &Alert, event: Event, entries: usize) -> Value {
    let problems = alert.problems.iter().take(entries).map(|problem| {
        json!({"state": problem.state.word(), "text": short(&problem.text), "command": problem.command.as_deref().map(short)})
    });
    let tenants = alert
        .tenants
        .iter()
        .take(MOST_TENANTS)
        .map(|(name, count)| json!({"tenant": short(name), "dead_letters": count}));

    json!({
        "kind": "notification",
        "version": 1,
        "event": <&str>::from(event),
        "source": alert.source,
        "subject": short(&alert.subject),
        "state": alert.state().word(),
        "title": title(alert, event),
        "problems": problems.collect::<Vec<_>>(),
        "tenants": tenants.collect::<Vec<_>>(),
        "notes": alert.notes.iter().take(entries).map(|note| short(note)).collect::<Vec<_>>(),
        "omitted": omitted(alert, entries),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::alert::Problem;
    use crate::domain::check::State;

    #[test]
    fn a_huge_alert_fits_every_service_and_says_what_it_omits() {
        for letter in ["&", "😀", "a"] {
            let text = letter.repeat(5000);
            let problem = Problem {
                key: None,
                state: State::Warning,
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
                let body = body(format, &alert, Event::Problem);
                assert!(
                    body.len() <= 28_000
                        && (body.contains("more not shown") || body.contains("omitted"))
                );

                let message: Value = serde_json::from_str(&body).unwrap();
                let blocks = message["blocks"].as_array().cloned().unwrap_or_default();
                assert!(blocks.len() <= 50);
                assert!(
                    blocks.iter().all(|block| block["text"]["text"]
                        .as_str()
                        .unwrap()
                        .chars()
                        .count()
                        <= 3000)
                );
            }
        }
    }
}
