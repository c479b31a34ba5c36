//! Shows people the rules of the policy.

use super::ANY;
use crate::base::sentences::list_in_prose;
use crate::base::text::counted;
use crate::domain::change::ChangeAction;
use crate::output::format::{Entry, Screen, Text};
use crate::store::operator::approvals::{ApprovalRule, RuleAction};

pub(super) fn draw(rules: &[ApprovalRule], marked_services: &[String]) -> Screen {
    let (view_rules, change_rules): (Vec<_>, Vec<_>) = rules
        .iter()
        .partition(|rule| rule.action.is(ChangeAction::Look));
    let fixed_rules = [
        Entry::new("saga complete").cell("always"),
        Entry::new("finding resolve").cell("always, if money is at risk"),
    ];
    let entries = change_rules.into_iter().map(change_entry);

    let mut screen = Screen::with_headline("These changes need approval by another database role.");
    screen
        .gap()
        .indented(|screen| {
            screen.entries(entries.chain(fixed_rules));
        })
        .gap();

    if !marked_services.is_empty() {
        screen.line(Text::data(format!(
            "Every session of {} counts as production.",
            list_in_prose(marked_services)
        )));
    }
    if view_rules.is_empty() {
        screen.line("Views of payloads are not recorded in the audit log.");
    }
    screen.lines(view_rules.into_iter().map(describe_view_rule));
    screen
}

fn change_entry(rule: &ApprovalRule) -> Entry {
    let action = match rule.action.known() {
        Some(RuleAction::Only(action)) => Some(action),
        _ => None,
    };
    let change = match action {
        Some(ChangeAction::Compensate) => "any refund",
        Some(ChangeAction::Replay) => "replay, or any release of dead letters",
        Some(ChangeAction::Complete) => "saga complete",
        Some(ChangeAction::Reconcile) => "reconcile --apply",
        _ if rule.action.is(RuleAction::Any) => "any change to messages, or refund",
        _ => rule.action.as_str(),
    };
    let size = match rule.over_items {
        0 => "always".to_owned(),
        _ if action.is_some_and(ChangeAction::is_repair) => {
            "never, because a repair is one item".to_owned()
        }
        limit => format!("more than {}", counted(limit, "item", "items")),
    };
    Entry::new(Text::data(change)).cell(Text::data(size + &scope(rule)))
}

fn describe_view_rule(rule: &ApprovalRule) -> String {
    let payloads = match rule.over_items {
        0 => "payloads".to_owned(),
        limit => format!("more than {}", counted(limit, "payload", "payloads")),
    };
    format!(
        "Views of {payloads}{} are recorded in the audit log.",
        scope(rule)
    )
}

/// The environment to which a rule is limited, with a leading space.
fn scope(rule: &ApprovalRule) -> String {
    match rule.environment.as_str() {
        ANY => String::new(),
        environment => format!(" in {environment}"),
    }
}
