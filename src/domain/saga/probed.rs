//! What the probes of a saga have said, as `reconcile` stores it for other commands.

use serde::{Deserialize, Serialize};

use super::Saga;
use super::need::NeedKind;
use super::repair::{ParticipantAnswer, RepairProposal, SagaRepair, holds_money, steps_done};
use crate::base::instant::Instant;
use crate::base::sentences::list_in_prose;

/// This only advises. A repair asks the participants again.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct ProbedSaga {
    pub at: Instant,
    /// The saga's revision at that time.
    pub revision: String,
    /// The name of the repair that the answers call for, whether or not the saga is quiet.
    repair: Option<String>,
    steps_done: Vec<String>,
    /// Whether money was captured, or `None` if no probe reports a sum.
    is_paid: Option<bool>,
    /// The first probe that gave no answer.
    pub silent_probe: Option<String>,
    /// Why the answers leave it to a person, such as a second payment.
    pub anomaly: Option<String>,
    /// Whether an unfinished message ruled out a compensation.
    pub is_held_up: bool,
    /// Whether its probe has also been silent outside of an outage, so that the saga is the cause.
    #[serde(default)]
    pub fails_alone: bool,
}

impl ProbedSaga {
    /// Returns `None` if the saga has no probes.
    pub fn new(
        saga: &Saga,
        answers: &[ParticipantAnswer],
        proposal: &RepairProposal,
        anomaly: Option<String>,
        at: Instant,
    ) -> Option<Self> {
        if answers.is_empty() {
            return None;
        }

        let mut silent = answers
            .iter()
            .filter(|it| it.answer.unknown_reason().is_some());
        Some(Self {
            at,
            revision: saga.revision(),
            repair: match proposal {
                RepairProposal::Make(repair) => Some(repair.name().to_owned()),
                _ => None,
            },
            steps_done: steps_done(answers).into_iter().map(str::to_owned).collect(),
            is_paid: holds_money(answers),
            silent_probe: silent.next().map(|reply| reply.probe.clone()),
            anomaly,
            is_held_up: false,
            fails_alone: false,
        })
    }

    /// Whether a job would repair it once it is quiet.
    pub fn is_repairable(&self) -> bool {
        self.repair.is_some() && !self.is_held_up
    }

    /// Whether a probe has reported a positive sum.
    pub fn is_paid(&self) -> bool {
        self.is_paid == Some(true)
    }

    /// Whether the answers show that no customer is waiting for money.
    pub fn is_unpaid(&self) -> bool {
        self.silent_probe.is_none() && (self.steps_done.is_empty() || self.is_paid == Some(false))
    }

    /// What the saga needs if it has no unfinished message, and why.
    pub(super) fn need(&self) -> (NeedKind, String) {
        let steps = match &self.steps_done[..] {
            [] => "no step has taken effect".to_owned(),
            [step] => format!("its step {step} took effect"),
            steps => format!("its steps {} took effect", list_in_prose(steps)),
        };
        let calls_for = |repair: SagaRepair| self.repair.as_deref() == Some(repair.name());

        if let Some(probe) = &self.silent_probe {
            (
                NeedKind::Decision,
                format!("the probe {probe} gave no answer"),
            )
        } else if let Some(anomaly) = &self.anomaly {
            (NeedKind::Decision, anomaly.clone())
        } else if calls_for(SagaRepair::Complete) {
            (NeedKind::Completion, "every step took effect".to_owned())
        } else if !calls_for(SagaRepair::Compensate) {
            (NeedKind::Decision, steps)
        } else if self.steps_done.is_empty() {
            (NeedKind::Cancellation, steps)
        } else if self.is_paid() {
            let reason = "it was paid, and nothing is queued for it";
            (NeedKind::Refund, reason.to_owned())
        } else if self.is_unpaid() {
            (
                NeedKind::Cancellation,
                format!("nothing was captured, but {steps}"),
            )
        } else {
            (NeedKind::Compensation, steps)
        }
    }
}
