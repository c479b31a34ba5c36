//! Finds the changes that let dead letters run again without the approval that a replay needs.

use super::{ANY, rule_command};
use crate::domain::change::ChangeAction;
use crate::invocation::suggest::SuggestedCommand;
use crate::store::operator::approvals::{ApprovalRule, RuleAction};

/// The actions that hand dead letters to the service's own recovery.
const RECOVERY_ACTIONS: [ChangeAction; 4] = [
    ChangeAction::Unhold,
    ChangeAction::RetryByService,
    ChangeAction::ReleaseCohort,
    ChangeAction::Sweep,
];

/// A rule for `replay`, and the recovery actions that have no rule as strict as it.
pub(super) struct ReplayGap<'a> {
    replay_rule: &'a ApprovalRule,
    pub actions: Vec<ChangeAction>,
}

impl<'a> ReplayGap<'a> {
    pub fn find(rules: &'a [ApprovalRule]) -> Option<Self> {
        rules
            .iter()
            .filter(|rule| rule.action.is(ChangeAction::Replay))
            .map(|replay_rule| Self {
                replay_rule,
                actions: RECOVERY_ACTIONS
                    .into_iter()
                    .filter(|action| !rules.iter().any(|rule| covers(rule, *action, replay_rule)))
                    .collect(),
            })
            .find(|gap| !gap.actions.is_empty())
    }

    /// The command that gives the first of the actions the same rule as `replay`.
    pub fn closing_command(&self) -> Option<SuggestedCommand> {
        Some(rule_command(*self.actions.first()?, self.replay_rule))
    }
}

/// Whether `rule` requires approval for `action` whenever `replay_rule` does for a replay.
fn covers(rule: &ApprovalRule, action: ChangeAction, replay_rule: &ApprovalRule) -> bool {
    (rule.action.is(action) || rule.action.is(RuleAction::Any))
        && (rule.environment == replay_rule.environment || rule.environment == ANY)
        && rule.over_items <= replay_rule.over_items
}
