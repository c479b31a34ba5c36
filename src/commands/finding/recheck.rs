//! Finds out whether an open finding still applies, without recording anything.
//!
//! A finding is as old as the last check. If the service has corrected it since, a fix by hand
//! would be the second one, such as a second refund. So a screen asks here before it suggests a fix.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::commands::invariant::check::run_query;
use crate::domain::finding::InvariantFinding;
use crate::domain::saga::aftermath::AFTER_COMPENSATION;
use crate::domain::saga::stuck::PAST_DEADLINE;
use crate::domain::saga::{Saga, SagaDefinition};
use crate::invocation::suggest::{command, quote};
use crate::output::format::NextStep;
use crate::session::context::Context;
use crate::store::service::health::invariants::InvariantOutcome;

/// What a check would find now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Recheck {
    /// The violation still exists, with these details.
    Violated(Value),
    Corrected,
    /// The query is unknown or has failed, or the check needs probes or a ledger.
    Unknown,
}

impl Recheck {
    fn from_outcome(outcome: &InvariantOutcome, key: &str) -> Self {
        let mut violations = outcome.violations.iter();
        match violations.find(|violation| violation.key == key) {
            Some(violation) => Self::Violated(violation.details.clone()),
            None if outcome.is_complete => Self::Corrected,
            None => Self::Unknown,
        }
    }

    pub fn still_applies(&self) -> Option<bool> {
        match self {
            Self::Violated(_) => Some(true),
            Self::Corrected => Some(false),
            Self::Unknown => None,
        }
    }

    /// Says what to do about a finding that only a person can repair.
    pub fn advice_for_fix_by_hand(&self) -> Option<&'static str> {
        match self {
            Self::Violated(_) => Some(
                "whizbang can't repair this. Fix the data in the service, unless a message that \
                 has yet to run will. The next check then closes the finding.",
            ),
            Self::Corrected => None,
            Self::Unknown => Some(
                "whizbang can't repair this, and can't tell whether it has been corrected since \
                 the last check. Find that out before you fix anything by hand.",
            ),
        }
    }
}

/// Runs the query of each invariant only once, however many findings it has.
#[derive(Default)]
pub struct Rechecker {
    /// The outcomes by service and invariant, which are `None` if unknown.
    outcomes: BTreeMap<(String, String), Option<InvariantOutcome>>,
}

impl Rechecker {
    /// Checks an open finding again. `saga` is the finding's saga, if that could be read.
    pub async fn recheck(
        &mut self,
        context: &mut Context<'_>,
        finding: &InvariantFinding,
        saga: Option<(&SagaDefinition, &Saga)>,
    ) -> Recheck {
        if finding.is_past_deadline() {
            let now = context.now();
            return match saga {
                Some((definition, saga)) if definition.overdue_since(saga, now).is_some() => {
                    Recheck::Violated(finding.details.clone())
                }
                Some((definition, saga)) if !definition.is_overdue_unknown(saga, now) => {
                    Recheck::Corrected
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
            Some(outcome) => Recheck::from_outcome(outcome, &finding.key),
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
    let invariant = invariants.iter().find(|it| it.name == *name)?;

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
    let own_check = finding.saga.as_ref().and_then(|saga| {
        let name = finding.invariant.strip_prefix(saga)?.strip_prefix(':')?;
        Some((saga, name))
    });
    let check = match own_check {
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
        let details = json!({"amount": "5.00"});
        let outcome = |is_complete| InvariantOutcome {
            violations: vec![Violation {
                key: "s-1".to_owned(),
                saga_id: None,
                details: details.clone(),
            }],
            is_complete,
            checked_at: Instant::from_pg_micros(0),
        };

        for (is_complete, key, expected) in [
            (true, "s-1", Recheck::Violated(details.clone())),
            (false, "s-1", Recheck::Violated(details.clone())),
            (true, "s-2", Recheck::Corrected),
            (false, "s-2", Recheck::Unknown),
        ] {
            assert_eq!(Recheck::from_outcome(&outcome(is_complete), key), expected);
        }
    }
}
