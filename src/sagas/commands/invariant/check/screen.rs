//! Shows the invariants that are violated or could not be checked, the worst first.

use std::cmp::Reverse;

use uuid::Uuid;

use super::{InvariantResult, MAX_EXAMPLES, is_resolved};
use crate::base::sentences::as_sentence;
use crate::base::text::counted;
use crate::domain::invariant::{InvariantQuery, InvariantSeverity, InvariantVerdict};
use crate::invocation::suggest::command;
use crate::output::format::{Entry, Layout, Mark, NextStep, Screen, Text, Tone};
use crate::sagas::commands::invariant::details::{describe_details_without, sum_amounts};

/// The lines around the screen: the suggestions, and the shell's prompts.
const OTHER_SCREEN_LINES: usize = 7;

pub(super) fn draw(results: &[InvariantResult], has_partial_view: bool, layout: &Layout) -> Screen {
    let mut screen = Screen::with_headline(headline(results));
    if has_partial_view {
        screen.line("This role can't see every row, so there may be more violations.");
    }

    let shown = worst_first(results);
    let mut explained = screen.clone();
    for result in &shown {
        explained
            .gap()
            .entries([title_entry(result, layout)])
            .indented(|body| add_explanation(body, result));
    }

    if shown.len() < 2 || layout.has_room_for(&explained, OTHER_SCREEN_LINES) {
        screen = explained;
    } else {
        screen.gap();
        screen.entries(shown.iter().map(|result| title_entry(result, layout)));
        screen
            .gap()
            .line(Text::muted("Name one of them to see its violations."));
    }

    let closed_count = count_changes(results, &["closed"]);
    if closed_count > 0 {
        screen.gap().line(format!(
            "{} closed, because the violation is gone.",
            counted(closed_count, "finding was", "findings were")
        ));
    }
    screen
}

pub(super) fn headline(results: &[InvariantResult]) -> String {
    let count = |verdict| {
        results
            .iter()
            .filter(|result| result.verdict == verdict)
            .count()
    };
    let holding = count(InvariantVerdict::Holds);
    let violated = count(InvariantVerdict::Violated);
    let unknown = count(InvariantVerdict::Unknown);

    match (holding, violated, unknown) {
        (0, 0, 0) => return "None of these invariants applies to this schema.".to_owned(),
        (1, 0, 0) => return "The invariant holds.".to_owned(),
        (_, 0, 0) => return format!("All {holding} invariants hold."),
        _ => {}
    }

    let total = holding + violated + unknown;
    let parts = [
        (violated, "is violated", "are violated"),
        (unknown, "could not be checked", "could not be checked"),
    ];
    let describe = |(count, one, many)| match (count, total) {
        (1, 1) => format!("The invariant {one}."),
        (1, _) => format!("1 of {total} invariants {one}."),
        _ => format!("{count} of {total} invariants {many}."),
    };
    let parts = parts.into_iter().filter(|part| part.0 > 0);
    Vec::from_iter(parts.map(describe)).join(" ")
}

/// The results that are worth showing. Those that an operator has fully resolved come last.
fn worst_first(results: &[InvariantResult]) -> Vec<&InvariantResult> {
    let mut shown: Vec<&InvariantResult> = results
        .iter()
        .filter(|result| result.error.is_some() || !result.violations().is_empty())
        .collect();
    shown.sort_by_key(|result| {
        let is_unknown = result.error.is_some();
        let is_settled = !is_unknown && result.unresolved_count() == 0;
        (is_settled, Reverse(result.invariant.severity), is_unknown)
    });
    shown
}

fn title_entry(result: &InvariantResult, layout: &Layout) -> Entry {
    let mut name = result.invariant.name.clone();
    if layout.has_several_services {
        name += &format!(" in {}", result.service);
    }
    let name = Text::data(name).toned(Tone::Strong);
    let severity = result.invariant.severity;

    if result.error.is_some() {
        return Entry::marked(Mark::Unknown, name)
            .cell(format!("{severity}, could not be checked"));
    }

    let mark = match severity {
        _ if result.unresolved_count() == 0 => Mark::Bullet,
        InvariantSeverity::Critical => Mark::Critical,
        InvariantSeverity::Warning => Mark::Warning,
    };
    Entry::marked(mark, name).cell(format!("{severity}, {}", count_violations(result)))
}

/// Counts the violations: `7 violations worth 12.50 EUR (2 new)`.
fn count_violations(result: &InvariantResult) -> String {
    let violations = result.violations();
    let bound = if result.has_unread_violations() {
        "at least "
    } else {
        ""
    };
    let count = counted(violations.len(), "violation", "violations");
    let worth = sum_amounts(violations.iter().map(|violation| &violation.details)).worth();

    let new_count = count_changes(std::slice::from_ref(result), &["opened", "reopened"]);
    let resolved_count = violations.len() - result.unresolved_count();
    let remarks: Vec<String> = [(new_count, "new"), (resolved_count, "resolved")]
        .into_iter()
        .filter(|(count, _)| *count > 0)
        .map(|(count, what)| format!("{count} {what}"))
        .collect();

    if remarks.is_empty() {
        format!("{bound}{count}{worth}")
    } else {
        format!("{bound}{count}{worth} ({})", remarks.join(", "))
    }
}

fn count_changes(results: &[InvariantResult], changes: &[&str]) -> usize {
    let findings = results
        .iter()
        .flat_map(|result| result.recorded.iter().flatten());
    findings
        .filter_map(|finding| finding.change.as_deref())
        .filter(|change| changes.contains(change))
        .count()
}

fn add_explanation(body: &mut Screen, result: &InvariantResult) {
    if let Some(error) = &result.error {
        body.line(Text::data(as_sentence(&error.message_with_causes())));
        return;
    }
    if let InvariantQuery::BuiltIn(built_in) = result.invariant.query {
        body.line(format!("The rule is that {}.", built_in.rule()));
    }

    // The ids and timestamps of a built-in invariant would fill the line. `finding show` has them.
    let is_clutter = |name: &str| {
        result.is_built_in()
            && ["_id", "_at", "_expiry"]
                .iter()
                .any(|end| name.ends_with(end))
    };
    let violations = result.violations_with_findings();
    body.entries(
        violations
            .iter()
            .take(MAX_EXAMPLES)
            .map(|(violation, finding)| {
                let details = if finding.is_some_and(is_resolved) {
                    "resolved".to_owned()
                } else {
                    describe_details_without(&violation.details, is_clutter)
                };
                Entry::new(Text::muted(&violation.key)).cell(Text::data(details).one_line())
            }),
    );
    if violations.len() > MAX_EXAMPLES {
        body.line(Text::muted(format!(
            "and {} more",
            violations.len() - MAX_EXAMPLES
        )));
    }
}

/// The keys of a built-in invariant's violations, which are ids of messages or dead letters.
pub(super) fn message_ids(result: &InvariantResult) -> impl Iterator<Item = Uuid> {
    let violations = if result.is_built_in() {
        result.violations()
    } else {
        &[]
    };

    violations
        .iter()
        .filter_map(|violation| Uuid::try_parse(&violation.key).ok())
}

/// Suggests a step for the worst violation, and the list of findings. If none were recorded, it
/// suggests a step for each invariant instead.
pub(super) fn next_steps(results: &[InvariantResult]) -> Vec<NextStep> {
    let mut open = worst_first(results);
    open.retain(|result| result.unresolved_count() > 0);

    let mut steps: Vec<NextStep> = open
        .iter()
        .filter_map(|result| first_step(result))
        .collect();
    if open.iter().any(|result| result.recorded.is_some()) {
        let list = NextStep::new(
            &command!("finding list --state open"),
            "list all open findings",
        );
        steps.truncate(1);
        steps.push(list);
    }
    steps
}

fn first_step(result: &InvariantResult) -> Option<NextStep> {
    let violations = result.violations_with_findings();
    let (violation, finding) = violations.first()?;
    if let Some(finding) = finding {
        let show = command!("finding show {}", finding.finding_id);
        return Some(NextStep::new(&show, "see how to fix the first one"));
    }

    // Without a finding, no other screen has the remedy.
    let remedy = result.remedy(violation)?;
    Some(NextStep::new(&remedy.command, remedy.purpose))
}
