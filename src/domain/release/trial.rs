//! The rules that a rolled-back transaction can observe, and the changes that rely on each.
//!
//! A trial can disprove a rule, but can't choose one. The library keeps an old function for older
//! instances while its workers call a new one, and claims and maintenance touch real rows.

use std::collections::BTreeMap;

use super::Rules;
use crate::domain::change::{ChangeAction, MessageEffect};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::VariantArray)]
pub enum TrialRule {
    /// A row of each queue becomes a dead letter.
    DeadLettering,
    /// A dead letter's message returns to its queue.
    Recovery,
    /// The service's notes say what whizbang looks for in them.
    Notes,
    /// The workers fetch the outbox rows of a stream in the expected order.
    SendOrder,
    /// The workers' fetch lets the expected rows hold their stream.
    StreamHold,
}

impl TrialRule {
    pub const ALL: &[Self] = <Self as strum::VariantArray>::VARIANTS;

    /// Whether a change does or promises something that is right only if this rule holds.
    pub fn is_used_by(self, action: ChangeAction, rules: Rules) -> bool {
        let requeues = action.effect() == MessageEffect::Requeues;
        match self {
            Self::DeadLettering => action == ChangeAction::Promote,
            // On older services, a replay inserts the row itself.
            Self::Recovery => action.revives_dead_letters() && (rules.follows_message || !requeues),
            Self::Notes => action.revives_dead_letters() && rules.follows_message,
            Self::SendOrder => requeues,
            // A replay's later waves hold their streams.
            Self::StreamHold => {
                matches!(action, ChangeAction::Park | ChangeAction::SetAside)
                    || requeues && rules.sorts_by_id
            }
        }
    }

    /// Whether a change is refused if this rule fails. One that stops a message never is.
    pub fn is_required_by(self, action: ChangeAction, rules: Rules) -> bool {
        self.is_used_by(action, rules) && action.effect() != MessageEffect::Postpones
    }

    /// What the rule is about, as a noun phrase.
    pub fn subject(self) -> &'static str {
        match self {
            Self::DeadLettering => "dead-lettering",
            Self::Recovery => "recovery",
            Self::Notes => "the notes on dead letters",
            Self::SendOrder => "the order of sending",
            Self::StreamHold => "what holds a stream",
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TrialVerdict {
    Confirmed,
    /// What happened instead, as a clause.
    Disproved(String),
    /// The role may not try it, or this release doesn't show it.
    NotTried,
}

/// The verdicts on the rules that a command has asked about.
pub type TrialResults = BTreeMap<TrialRule, TrialVerdict>;

#[cfg(test)]
mod tests {
    use super::super::{V0_2603, V0_8901};
    use super::*;

    fn refused_by(rule: TrialRule, rules: Rules) -> String {
        let actions = ChangeAction::ALL.iter();
        let refused = actions.filter(|action| rule.is_required_by(**action, rules));
        Vec::from_iter(refused.map(|action| action.name())).join(" ")
    }

    #[test]
    fn a_disproved_rule_refuses_only_the_changes_that_rely_on_it() {
        let handovers = "unhold retry-by-service sweep release-cohort";
        let revivals = format!("replay {handovers} edit");

        for (rule, older, newer) in [
            (TrialRule::DeadLettering, "promote", "promote"),
            (TrialRule::Recovery, handovers, &revivals),
            (TrialRule::Notes, "", &revivals),
            (TrialRule::SendOrder, "replay edit", "replay edit"),
            (TrialRule::StreamHold, "set-aside replay edit", "set-aside"),
        ] {
            assert_eq!(refused_by(rule, V0_2603), older, "{rule:?}");
            assert_eq!(refused_by(rule, V0_8901), newer, "{rule:?}");
        }
    }
}
