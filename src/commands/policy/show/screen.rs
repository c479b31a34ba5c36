//! Shows people the rules of the policy.

use super::ANY;
use super::replay_gap::ReplayGap;
use crate::base::sentences::list_in_prose;
use crate::base::text::counted;
use crate::domain::change::ChangeAction;
use crate::output::format::{Entry, Screen, Text};
use crate::store::operator::approvals::ApprovalRule;

pub(super) fn draw(rules: &[ApprovalRule], gap: Option<&ReplayGap<'_>>) -> Screen {
    let (view_rules, change_rules): (Vec<_>, Vec<_>) = rules
        .iter()
        .partition(|rule| rule.action == ChangeAction::Look.name());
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

    if let Some(gap) = gap {
        screen.line(format!(
            "The rule for replay doesn't cover {}, which can also make dead letters run again.",
            list_in_prose(&gap.actions)
        ));
    }
    if view_rules.is_empty() {
        screen.line("Views of payloads are not recorded in the audit log.");
    }
    screen.lines(view_rules.into_iter().map(describe_view_rule));
    screen
}

fn change_entry(rule: &ApprovalRule) -> Entry {
    let change = match rule.action.as_str() {
        ANY => "any change to messages",
        action => action,
    };
    let size = match rule.over_items {
        0 => "always".to_owned(),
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
