//! Words an alert, and renders as much of it as fits into a message.

mod chat;
mod json;

use std::cmp::Reverse;

use self::chat::{render_slack, render_teams};
use self::json::render_json;
use crate::base::text::{counted, escape_terminal, first_chars};
use crate::domain::alert::{Alert, AlertCause, AlertEvent, AlertPlace, AlertProblem};
use crate::output::format::short_error;
use crate::settings::WebhookFormat;

/// The size limit of a message. Teams has the lowest limit, at about 28 KB.
const MAX_BODY_BYTES: usize = 24_000;
/// The length limit of one text. Escaping makes a text up to five times as long, and a Slack
/// section holds 3,000 characters.
const MAX_TEXT_CHARS: usize = 500;
/// The length limits of the lines about one cause, which share a section.
const MAX_ERROR_CHARS: usize = 250;
const MAX_LIST_CHARS: usize = 120;
const MAX_SLACK_BLOCKS: usize = 50;
/// The maximum number of problems to show, and likewise of notes.
const MAX_ENTRIES: usize = 14;
/// The maximum number of causes to show for one problem.
const MAX_CAUSES: usize = 5;
/// The maximum number of tenants or message types in a list.
const MAX_LISTED: usize = 5;

enum MessageBlock {
    Text(String),
    Command(String),
}

/// Renders the request body, with as many problems and notes as the size limit allows.
pub(super) fn render_body(format: WebhookFormat, alert: &Alert, event: AlertEvent) -> String {
    let mut alert = alert.clone();
    alert
        .problems
        .sort_by_key(|problem| Reverse((problem.is_news, problem.state)));
    alert.tenants.retain(|(_, count)| *count > 0);
    alert.tenants.sort_by_key(|(_, count)| Reverse(*count));

    let title = format_title(&alert, event);
    let render = |limits: MessageLimits| match format {
        WebhookFormat::Slack => render_slack(&title, &build_blocks(&alert, limits)),
        WebhookFormat::Teams => render_teams(&title, &build_blocks(&alert, limits)),
        WebhookFormat::Json => render_json(&alert, event, limits),
    };

    MessageLimits::from_largest()
        .map(render)
        .filter(|body| body["blocks"].as_array().map_or(0, Vec::len) <= MAX_SLACK_BLOCKS)
        .map(|body| body.to_string())
        .find(|body| body.len() <= MAX_BODY_BYTES)
        .unwrap_or_default()
}

/// How much of an alert a message shows.
#[derive(Clone, Copy)]
struct MessageLimits {
    /// The maximum number of problems, and likewise of notes.
    entries: usize,
    /// The maximum number of causes for each problem.
    causes: usize,
}

impl MessageLimits {
    /// Lists ever smaller limits. Causes are left out before problems are.
    fn from_largest() -> impl Iterator<Item = Self> {
        let fewer_causes = (2..=MAX_CAUSES).rev().map(|causes| Self {
            entries: MAX_ENTRIES,
            causes,
        });
        let fewer_entries = (0..=MAX_ENTRIES)
            .rev()
            .map(|entries| Self { entries, causes: 1 });
        fewer_causes.chain(fewer_entries)
    }

    fn causes_of(self, problem: &AlertProblem) -> &[AlertCause] {
        let causes = problem.causes.as_deref().unwrap_or_default();
        &causes[..causes.len().min(self.causes)]
    }

    fn omitted_causes(self, problem: &AlertProblem) -> usize {
        problem.causes.iter().flatten().skip(self.causes).count()
    }
}

fn format_title(alert: &Alert, event: AlertEvent) -> String {
    let subject = &alert.subject;
    let source = alert.source;
    let problems = counted(alert.problems.len(), "problem", "problems");

    let title = match event {
        AlertEvent::Problem | AlertEvent::Worse | AlertEvent::Reminder => {
            describe_news(alert, event)
        }
        // This may be no improvement. Failing messages leave one check for another when they are
        // paused, parked or dead-lettered.
        AlertEvent::Cleared => {
            let cleared = alert.cleared.first().map_or("", String::as_str);
            let remaining = describe_news(alert, event);
            format!("Still {remaining}. No longer reported: {cleared}")
        }
        AlertEvent::Acknowledged => {
            let silenced = counted(alert.acknowledged.len(), "problem", "problems");
            format!("Acknowledged, not fixed: {silenced} in {subject} (whizbang {source})")
        }
        AlertEvent::Resolved if alert.acknowledged.is_empty() => {
            format!("Resolved: whizbang {source} no longer reports problems in {subject}")
        }
        AlertEvent::Resolved => {
            format!("Resolved: whizbang {source} reports only acknowledged problems in {subject}")
        }
        AlertEvent::Report => match (alert.receipts.first(), alert.problems.first()) {
            (Some(receipt), None) => format!("{subject}: {receipt}"),
            (Some(receipt), Some(problem)) => {
                format!("{subject}: {receipt} Still open: {}", problem.headline())
            }
            (None, _) => format!("Report on {subject}: {problems} open"),
        },
    };

    // The title is all that a phone's notification shows.
    let AlertPlace {
        environment,
        profile,
        server,
    } = &alert.place;
    match [environment, profile, server].into_iter().flatten().next() {
        Some(place) => to_short_line(&format!("[{place}] {title}")),
        None => to_short_line(&title),
    }
}

/// Names the first problem, which is the most severe piece of news.
fn describe_news(alert: &Alert, event: AlertEvent) -> String {
    let Some(problem) = alert.problems.first() else {
        return alert.subject.clone();
    };
    let change = if problem.has_new_cause() {
        ", new failures"
    } else if problem.has_only_shifted {
        ", new cases"
    } else if event == AlertEvent::Worse {
        ", getting worse"
    } else if event == AlertEvent::Reminder {
        ", still not resolved"
    } else {
        ""
    };
    let other_count = alert.problems.len() - 1;
    let others = counted(other_count, "more problem", "more problems");
    let others = match alert.state() {
        _ if other_count == 0 => String::new(),
        overall if overall == problem.state => format!(" (and {others})"),
        overall => format!(" (and {others}; overall still {})", overall.name()),
    };

    let state = problem.state.name();
    let headline = problem.headline();
    format!("{state} in {}{change}: {headline}{others}", alert.subject)
}

/// Escapes control characters, and truncates the text to [`MAX_TEXT_CHARS`].
fn to_short_line(text: &str) -> String {
    to_line(text, MAX_TEXT_CHARS)
}

fn to_line(text: &str, max_chars: usize) -> String {
    let text = escape_terminal(text);
    let kept = first_chars(&text, max_chars);
    if kept.len() < text.len() {
        format!("{kept}…")
    } else {
        kept.to_owned()
    }
}

fn build_blocks(alert: &Alert, limits: MessageLimits) -> Vec<MessageBlock> {
    let receipts = alert.receipts.iter().take(limits.entries);
    let mut blocks = Vec::from_iter(receipts.map(|it| MessageBlock::Text(to_short_line(it))));
    for problem in alert.problems.iter().take(limits.entries) {
        blocks.extend(problem_blocks(problem, limits));
    }

    if !alert.cleared.is_empty() {
        let text = format!("No longer reported: {}.", alert.cleared.join("; "));
        blocks.push(MessageBlock::Text(to_short_line(&text)));
    }

    // Causes name their own tenants.
    let has_causes = alert
        .problems
        .iter()
        .any(|problem| problem.causes.is_some());
    if !alert.tenants.is_empty() && !has_causes {
        let tenants = format_counts(&alert.tenants);
        let text = format!("Tenants with recent dead letters: {tenants}");
        blocks.push(MessageBlock::Text(to_short_line(&text)));
    }
    for note in alert.notes.iter().take(limits.entries) {
        blocks.push(MessageBlock::Text(to_short_line(note)));
    }

    let omitted = count_omitted(alert, limits.entries);
    if omitted > 0 {
        let text = format!("{omitted} more not shown. See the command's output.");
        blocks.push(MessageBlock::Text(text));
    }
    blocks.extend(format_place(&alert.place).map(MessageBlock::Text));
    blocks
}

fn problem_blocks(problem: &AlertProblem, limits: MessageLimits) -> Vec<MessageBlock> {
    let text = format!("{}: {}", problem.state.name(), problem.text);
    let mut blocks = vec![MessageBlock::Text(to_short_line(&text))];
    let details = problem.details.iter().take(MAX_ENTRIES);
    blocks.extend(details.map(|line| MessageBlock::Text(to_short_line(line))));
    if problem.details.len() > MAX_ENTRIES {
        let omitted = problem.details.len() - MAX_ENTRIES;
        blocks.push(MessageBlock::Text(format!("{omitted} more not shown.")));
    }
    if let Some(time) = problem.unsent_since {
        blocks.push(MessageBlock::Text(format!(
            "This was found at {}, when it couldn't be posted. It may have passed.",
            time.rfc3339_seconds()
        )));
    }

    let causes = limits.causes_of(problem);
    for cause in causes {
        blocks.push(MessageBlock::Text(format_cause(cause)));
        blocks.push(MessageBlock::Command(to_short_line(&cause.command)));
    }

    let omitted = limits.omitted_causes(problem);
    if omitted > 0 {
        let errors = counted(omitted, "more error is", "more errors are");
        blocks.push(MessageBlock::Text(format!("{errors} not shown:")));
    }
    if let Some(command) = &problem.command
        && (causes.is_empty() || omitted > 0)
    {
        blocks.push(MessageBlock::Command(to_short_line(command)));
    }
    blocks
}

fn format_cause(cause: &AlertCause) -> String {
    let prefix = if cause.is_new { "New: " } else { "" };
    let error = to_line(short_error(&cause.error), MAX_ERROR_CHARS);
    let mut lines = vec![if error.is_empty() {
        format!("{prefix}{} failed without an error text.", cause.count)
    } else {
        format!("{prefix}{} failed with {error}", cause.count)
    }];

    for (label, counts) in [("Types", &cause.message_types), ("Tenants", &cause.tenants)] {
        if !counts.is_empty() {
            let list = to_line(&format_counts(counts), MAX_LIST_CHARS);
            lines.push(format!("{label}: {list}"));
        }
    }

    lines.push(cause.advice.clone());
    lines.join("\n")
}

/// Formats the first few names with their counts, as in `acme (9), globex (2) and others`.
fn format_counts(counts: &[(String, i64)]) -> String {
    let listed: Vec<String> = counts
        .iter()
        .take(MAX_LISTED)
        .map(|(name, count)| format!("{name} ({count})"))
        .collect();

    if counts.len() > MAX_LISTED {
        format!("{} and others", listed.join(", "))
    } else {
        listed.join(", ")
    }
}

fn format_place(place: &AlertPlace) -> Option<String> {
    let server = place.server.as_ref()?;
    Some(to_short_line(&match &place.profile {
        Some(profile) => format!("The database is at {server} (profile {profile})."),
        None => format!("The database is at {server}."),
    }))
}

fn count_omitted(alert: &Alert, max_entries: usize) -> usize {
    let counts = [
        alert.problems.len(),
        alert.receipts.len(),
        alert.notes.len(),
    ];
    counts
        .map(|count| count.saturating_sub(max_entries))
        .iter()
        .sum()
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;
    use crate::domain::check::CheckState;
    use crate::domain::signature::ErrorGroupKey;

    #[test]
    fn a_title_takes_its_state_and_its_headline_from_the_same_problem() {
        let problem = |state, text: &str, is_news| AlertProblem {
            is_news,
            ..AlertProblem::new(state, text.to_owned(), None)
        };
        let alert = Alert {
            problems: vec![
                problem(CheckState::Critical, "A refund failed.", false),
                problem(CheckState::Warning, "1 open dead letter.", true),
            ],
            ..Alert::new("check", "orders".to_owned())
        };
        let render = |format| -> Value {
            serde_json::from_str(&render_body(format, &alert, AlertEvent::Worse)).unwrap()
        };

        assert_eq!(
            render(WebhookFormat::Slack)["text"],
            "WARNING in orders, getting worse: 1 open dead letter (and 1 more problem; overall \
             still CRITICAL)"
        );
        assert_eq!(render(WebhookFormat::Json)["state"], "critical");
    }

    #[test]
    fn a_huge_alert_fits_every_service_and_says_what_it_omits() {
        for character in ["&", "😀", "a"] {
            let text = character.repeat(5000);
            let tenants = vec![(text.clone(), 1); 20];
            let cause = AlertCause {
                key: ErrorGroupKey(None),
                is_new: true,
                is_recent: true,
                count: 1,
                error: text.clone(),
                class: None,
                message_types: tenants.clone(),
                tenants: tenants.clone(),
                advice: "Find and fix the cause. After that, replay them:".to_owned(),
                command: text.clone(),
            };
            let problem = AlertProblem {
                causes: Some(vec![cause; 4]),
                details: vec![text.clone(); 30],
                ..AlertProblem::new(CheckState::Warning, text.clone(), Some(text.clone()))
            };

            let alert = Alert {
                problems: vec![problem; 60],
                notes: vec![text.clone(); 60],
                receipts: vec![text.clone(); 20],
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
