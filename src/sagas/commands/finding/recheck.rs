//! Finds out whether an open finding still applies, without recording anything.
//!
//! A finding is as old as the last check. If the service has corrected it since, a fix by hand
//! would be the second one, such as a second refund. So a screen asks here before it suggests a fix.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::domain::finding::{InvariantFinding, Recheck};
use crate::domain::saga::aftermath::AFTER_COMPENSATION;
use crate::domain::saga::stuck::PAST_DEADLINE;
use crate::domain::saga::{Saga, SagaDefinition};
use crate::invocation::suggest::{command, quote};
use crate::output::format::NextStep;
use crate::sagas::commands::invariant::check::run_query;
use crate::session::context::Context;
use crate::store::service::health::invariants::InvariantOutcome;

/// Runs the query of each invariant only once, however many findings it has.
#[derive(Default)]
pub struct Rechecker {
    /// The outcomes by service and invariant, which are `None` if unknown.
    outcomes: BTreeMap<(String, String), Option<InvariantOutcome>>,
}

impl Rechecker {
    /// Checks a finding again if it is open, and updates its details, whose amount may have changed.
    /// `saga` is the finding's saga, if that could be read.
    pub async fn recheck(
        &mut self,
        context: &mut Context<'_>,
        finding: &mut InvariantFinding,
        saga: Option<(&SagaDefinition, &Saga)>,
    ) -> Recheck {
        if !finding.is_open() {
            return Recheck::Unknown;
        }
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
            Some(outcome) => look_up(outcome, &finding.key, &mut finding.details),
            None => Recheck::Unknown,
        }
    }
}

fn look_up(outcome: &InvariantOutcome, key: &str, details: &mut Value) -> Recheck {
    let mut violations = outcome.violations.iter();
    match violations.find(|violation| violation.key == key) {
        Some(violation) => {
            details.clone_from(&violation.details);
            Recheck::Violated
        }
        None if outcome.is_complete => Recheck::Gone,
        None => Recheck::Unknown,
    }
}

/// The finding is of use without the outcome, so a failure only causes a warning.
async fn fetch_outcome(
    context: &mut Context<'_>,
    finding: &InvariantFinding,
) -> Option<InvariantOutcome> {
    let name = &finding.invariant;
    // The session has already warned if it ignores the configuration file.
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
    let (check, purpose) = match finding.saga_check() {
        _ if !finding.is_open() => return None,
        None => (
            command!("invariant check"),
            "close the findings that no longer apply",
        ),
        Some((saga, PAST_DEADLINE | AFTER_COMPENSATION)) => (
            command!("reconcile {}", quote(saga)),
            "close the outdated findings of sagas",
        ),
        // The others need a ledger, or are closed by a repair.
        Some(_) => return None,
    };

    let check = check.for_service(finding.service.as_str());
    Some(NextStep::new(&check, purpose))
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
            let recheck = look_up(&outcome(is_complete), key, &mut details);
            assert_eq!((recheck, &details), expected);
        }
    }
}
