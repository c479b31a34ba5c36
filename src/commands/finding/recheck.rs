//! Finds out whether an open finding still applies, without recording anything.
//!
//! A finding is as old as the last check. If the service has corrected it since, a fix by hand
//! would be the second one, such as a second refund. So a screen asks here before it suggests a fix.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::commands::invariant::check::run_query;
use crate::domain::finding::InvariantFinding;
use crate::domain::saga::aftermath::AFTER_COMPENSATION;
use crate::domain::saga::need::{NeedKind, SagaNeed};
use crate::domain::saga::stuck::PAST_DEADLINE;
use crate::domain::saga::{Saga, SagaDefinition};
use crate::invocation::suggest::{command, quote};
use crate::output::format::NextStep;
use crate::session::context::Context;
use crate::store::service::health::invariants::InvariantOutcome;

/// What a check would find now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Recheck {
    Violated,
    Gone,
    /// The query is unknown or has failed, or the check needs probes or a ledger.
    Unknown,
}

impl Recheck {
    fn from_outcome(outcome: &InvariantOutcome, key: &str, details: &mut Value) -> Self {
        let mut violations = outcome.violations.iter();
        match violations.find(|violation| violation.key == key) {
            Some(violation) => {
                details.clone_from(&violation.details);
                Self::Violated
            }
            None if outcome.is_complete => Self::Gone,
            None => Self::Unknown,
        }
    }

    pub fn still_applies(self) -> Option<bool> {
        match self {
            Self::Violated => Some(true),
            Self::Gone => Some(false),
            Self::Unknown => None,
        }
    }

    /// Says that the finding may be outdated, if that is so.
    pub fn doubt(self) -> Option<&'static str> {
        (self == Self::Unknown)
            .then_some("Can't tell whether it has been corrected since the last check.")
    }

    /// Says what to do about a finding that only a person can repair. `need` is that of its saga.
    /// Nothing says which message would correct a violation, so any of the saga's messages might.
    pub fn advise_fix_by_hand(self, need: Option<&SagaNeed>) -> Option<String> {
        if let Some(message) = need.and_then(|need| need.message.as_ref()) {
            let advice = match self {
                Self::Gone => "If someone has fixed this by hand, that message may repeat the fix.",
                Self::Violated | Self::Unknown => {
                    "Look at that message before you fix anything by hand, or the fix may happen \
                     twice."
                }
            };
            return Some(format!(
                "{} {}. {advice}",
                message.name,
                message.predicate()
            ));
        }

        let advice = match self {
            Self::Gone => return None,
            _ if need.is_some_and(|need| need.kind == NeedKind::Time) => {
                "One of its messages was recently replayed or unblocked. Wait for the receiver \
                 before you fix anything by hand, or the fix may happen twice."
            }
            // A message that the service has sent leaves no trace.
            _ => {
                "whizbang can't repair this. Before you fix the data by hand, make sure that no \
                 correction is on its way, such as a pending refund."
            }
        };
        Some(advice.to_owned())
    }
}

/// Runs the query of each invariant only once, however many findings it has.
#[derive(Default)]
pub struct Rechecker {
    /// The outcomes by service and invariant, which are `None` if unknown.
    outcomes: BTreeMap<(String, String), Option<InvariantOutcome>>,
}

impl Rechecker {
    /// Checks an open finding again, and updates its details, because the amount may have changed.
    /// `saga` is the finding's saga, if that could be read.
    pub async fn recheck(
        &mut self,
        context: &mut Context<'_>,
        finding: &mut InvariantFinding,
        saga: Option<(&SagaDefinition, &Saga)>,
    ) -> Recheck {
        if finding.is_past_deadline() {
            let now = context.now();
            return match saga {
                Some((definition, saga)) if definition.overdue_since(saga, now).is_some() => {
                    Recheck::Violated
                }
                Some((definition, saga)) if !definition.is_overdue_unknown(saga, now) => {
                    Recheck::Gone
                }
                _ => Recheck::Unknown,
            };
        }

        let key = (finding.service.clone(), finding.invariant.clone());
        if !self.outcomes.contains_key(&key) {
            let outcome = fetch_outcome(context, finding).await;
            self.outcomes.insert(key.clone(), outcome);
        }
        match &self.outcomes[&key] {
            Some(outcome) => Recheck::from_outcome(outcome, &finding.key, &mut finding.details),
            None => Recheck::Unknown,
        }
    }
}

/// The finding is of use without the outcome, so a failure only causes a warning.
async fn fetch_outcome(
    context: &mut Context<'_>,
    finding: &InvariantFinding,
) -> Option<InvariantOutcome> {
    let name = &finding.invariant;
    let invariants = context.invariants().ok()?;
    let Some(invariant) = invariants.iter().find(|it| it.name == *name) else {
        if finding.saga_check().is_none() {
            let note = format!("The invariant {name} is not in the configuration.");
            context.console.note(&note);
        }
        return None;
    };

    let outcome = run_query(context, invariant, &finding.service).await;
    outcome.unwrap_or_else(|error| {
        let cause = error.message_with_causes();
        let warning = format!("could not check {name} again: {cause}");
        context.console.warn(&warning);
        None
    })
}

/// Suggests the check that closes an open finding once its cause is gone.
pub fn closing_step(finding: &InvariantFinding) -> Option<NextStep> {
    let check = match finding.saga_check() {
        _ if !finding.is_open() => return None,
        None => command!("invariant check"),
        Some((saga, PAST_DEADLINE | AFTER_COMPENSATION)) => command!("reconcile {}", quote(saga)),
        // The others need a ledger, or are closed by a repair.
        Some(_) => return None,
    };

    let check = check.for_service(finding.service.as_str());
    Some(NextStep::new(
        &check,
        "close the findings that no longer apply",
    ))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::base::instant::Instant;
    use crate::domain::invariant::Violation;

    #[test]
    fn only_a_complete_outcome_proves_a_correction() {
        let (recorded, current) = (json!({"amount": "9.00"}), json!({"amount": "5.00"}));
        let outcome = |is_complete| InvariantOutcome {
            violations: vec![Violation {
                key: "s-1".to_owned(),
                saga_id: None,
                details: current.clone(),
            }],
            is_complete,
            checked_at: Instant::from_pg_micros(0),
        };

        for (is_complete, key, expected) in [
            (true, "s-1", (Recheck::Violated, &current)),
            (false, "s-1", (Recheck::Violated, &current)),
            (true, "s-2", (Recheck::Gone, &recorded)),
            (false, "s-2", (Recheck::Unknown, &recorded)),
        ] {
            let mut details = recorded.clone();
            let recheck = Recheck::from_outcome(&outcome(is_complete), key, &mut details);
            assert_eq!((recheck, &details), expected);
        }
    }
}
