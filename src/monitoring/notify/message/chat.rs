//! The message formats of Slack and Teams. Texts go into fields that are not interpreted as markup.

use serde_json::{Value, json};

use super::MessageBlock;

pub(super) fn render_slack(title: &str, blocks: &[MessageBlock]) -> Value {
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

pub(super) fn render_teams(title: &str, blocks: &[MessageBlock]) -> Value {
    let mut body = vec![teams_text(title, "weight", "Bolder")];
    for block in blocks {
        let (text, font) = match block {
            MessageBlock::Text(text) => (text, "Default"),
            MessageBlock::Command(command) => (command, "Monospace"),
        };
        // Not every Teams client shows a line break inside a paragraph.
        body.extend(text.lines().map(|line| teams_text(line, "fontType", font)));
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
