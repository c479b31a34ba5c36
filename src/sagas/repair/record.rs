//! Builds the audit record and the report of a repair attempt.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

use super::RepairReport;
use super::result::AttemptResult;
use super::task::{RepairInitiator, RepairTask};
use crate::base::ids::ShortId;
use crate::base::sentences::{as_sentence, list_in_prose};
use crate::domain::audit_record::{AroundEffect, RepairRecord};
use crate::domain::change::{ItemOutcome, ItemResult, ItemTally};
use crate::domain::invariant::RepairPolicy;
use crate::domain::objection::{Warning, WarningKind};
use crate::domain::saga::Saga;
use crate::domain::saga::closed::INCLUDE_CLOSED_SAGAS;
use crate::domain::saga::repair::{
    ParticipantAnswer, RepairFacts, RepairKey, RepairPreview, RepairResult, RepairState,
    SagaRepair, StepFacts, is_nothing_captured,
};
use crate::error::{Error, ExitStatus};
use crate::invocation::suggest::{command, quote};

/// The parameters of a repair's operation, which are enough to carry it out later.
#[derive(Clone, Deserialize, Serialize)]
pub struct RepairOptions {
    pub saga: String,
    pub saga_id: String,
    pub invariant: String,
    pub repair: String,
    pub(super) repair_key: Option<Uuid>,
    by: Option<String>,
    policy: Option<String>,
    pub version: Option<String>,
    /// The revision of the saga that the repair may start from. Some stored plans
    /// have none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub revision: Option<String>,
    #[serde(default)]
    pub again: bool,
    /// The attempts that the planner of a repetition knew about, by their operations. Some
    /// stored plans lack them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) follows: Option<Vec<Uuid>>,
    /// The steps that a compensation may undo. Some stored plans lack them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) undoes: Option<Vec<String>>,
    /// Those of these steps that were known to be done more than once.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) duplicates: Vec<String>,
    /// The sentences that describe the repair. They are empty if its preview was a refusal.
    #[serde(default)]
    pub preview: String,
    /// What the repair was decided on. Some stored plans lack it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub facts: Option<RepairFacts>,
    /// The operation whose repair this one only confirms.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub confirms: Option<Uuid>,
    /// The messages that an approval allows it to hold.
    #[serde(default)]
    pub(super) holds: Vec<Uuid>,
}

impl RepairOptions {
    pub fn selection(&self) -> Value {
        json!({"saga": self.saga, "saga_id": self.saga_id})
    }

    /// Describes how `facts` differ from those of the plan, if it has any.
    pub(super) fn describe_change(&self, facts: &RepairFacts) -> Option<String> {
        self.facts.as_ref()?.describe_change(facts)
    }

    /// Describes how the saga itself has changed since the plan, if it has.
    pub fn describe_saga_change(&self, saga: &Saga) -> Option<String> {
        let change = self.facts.as_ref().and_then(|planned| {
            let steps = planned.steps.clone();
            planned.describe_change(&RepairFacts {
                steps,
                ..RepairFacts::new(saga, &[])
            })
        });
        let is_revised = self
            .revision
            .as_ref()
            .is_some_and(|planned| *planned != saga.revision());
        change.or_else(|| is_revised.then(|| "the saga has changed".to_owned()))
    }

    /// The warning for a plan that is not bound to an amount.
    pub fn warn_about_missing_facts(&self) -> Option<&'static str> {
        (self.facts.is_none() && self.confirms.is_none()).then_some(
            "An earlier version stored this plan without the amount and the probes' details, so \
             it runs even if they have changed.",
        )
    }

    /// The policy of the job that planned the repair, or `None` if a person did.
    pub fn job_policy(&self) -> Option<RepairPolicy> {
        self.policy.as_deref()?.parse().ok()
    }
}

impl RepairTask<'_> {
    pub fn to_options(self, preview: &RepairPreview) -> RepairOptions {
        let key = self.key(preview.service.clone());
        let (by, policy) = match self.initiator {
            RepairInitiator::Job { policy, .. } => ("job", Some(policy.name().to_owned())),
            RepairInitiator::Person { .. } => ("person", None),
        };

        RepairOptions {
            saga: key.saga.clone(),
            saga_id: key.saga_id.clone(),
            invariant: key.invariant.clone(),
            repair: key.repair.name().to_owned(),
            repair_key: Some(key.id()),
            by: Some(by.to_owned()),
            policy,
            version: self.saga.version.clone(),
            revision: Some(preview.revision.clone()),
            again: self.is_repeat(),
            follows: preview.follows.clone(),
            undoes: preview.undoes.clone(),
            duplicates: preview.duplicates.clone(),
            preview: match preview.refusal_code {
                Some(_) => String::new(),
                None => preview.description.clone(),
            },
            facts: preview.facts.clone(),
            confirms: preview.confirms,
            holds: preview.holds.clone(),
        }
    }
}

impl AttemptResult {
    /// Builds the report of an operation that ends with this result.
    pub fn to_report(
        &self,
        task: &RepairTask<'_>,
        key: &RepairKey,
        operation: Uuid,
    ) -> RepairReport {
        RepairReport {
            operation_id: operation,
            state: self.state(),
            outcome: build_outcome(task, key, self),
            is_open: false,
            call: self.call.clone(),
            is_nothing_captured: is_nothing_captured(&self.after),
        }
    }

    fn warnings(&self) -> Vec<Warning> {
        let parked = self.parked_ids.iter().map(|id| {
            format!(
                "the saga's message {id} stays parked. It could redo what was compensated, so \
                 unparking it needs {INCLUDE_CLOSED_SAGAS}"
            )
        });
        let routine = self.held.warnings().into_iter().chain(parked);
        let routine = routine.map(|text| Warning {
            kind: WarningKind::Routine,
            ..Warning::general(text)
        });
        let unheld = self.unheld_warning.clone().map(Warning::general);
        routine.chain(unheld).collect()
    }
}

fn build_outcome(task: &RepairTask<'_>, key: &RepairKey, attempted: &AttemptResult) -> ItemOutcome {
    let state = attempted.state();
    let result = match state {
        Some(RepairState::Done) => ItemResult::Done,
        Some(RepairState::CompensationFailed | RepairState::Failed) => ItemResult::Failed,
        Some(RepairState::Refused) | None => ItemResult::Skipped,
        Some(RepairState::Started | RepairState::Made | RepairState::Unknown) => {
            ItemResult::Pending
        }
    };

    let code = match (&attempted.refusal, state) {
        (Some(refusal), _) => Some(refusal.code.to_owned()),
        (None, Some(RepairState::Done)) => None,
        (None, state) => state.map(|state| state.name().to_owned()),
    };
    let mut message = match (&attempted.refusal, &attempted.judgement) {
        (Some(refusal), _) => refusal.reason.clone(),
        (None, Some(judged)) => describe_result(task, &attempted.steps_before_effect(), judged),
        (None, None) => String::new(),
    };
    if let Some((actor, operation)) = &attempted.made_by {
        message = format!(
            "Nothing was run again. The repair was made by {actor} in operation {operation}. \
             {message}"
        );
    }

    ItemOutcome {
        code,
        warnings: attempted.warnings(),
        after: json!(build_record(task, key, attempted)),
        ..ItemOutcome::new(&key.saga_id, result, message)
    }
}

fn build_record(task: &RepairTask<'_>, key: &RepairKey, attempted: &AttemptResult) -> RepairRecord {
    let by_probe = |answers: &[ParticipantAnswer]| {
        let answers = answers.iter();
        answers
            .map(|reply| (reply.probe.clone(), reply.answer.to_string()))
            .collect()
    };
    let judgement = attempted.judgement.as_ref();
    let captured = task.facts(&attempted.steps_before_effect()).captured();

    RepairRecord {
        saga: key.saga.clone(),
        saga_id: key.saga_id.clone(),
        invariant: key.invariant.clone(),
        repair_key: key.id(),
        state: attempted.state().map(|state| state.name().to_owned()),
        version: attempted.version.clone(),
        captured: captured.map(|sum| sum.to_string()),
        probes: AroundEffect {
            before: by_probe(&attempted.before),
            after: by_probe(&attempted.after),
        },
        steps: AroundEffect {
            before: StepFacts::list(&attempted.before),
            after: StepFacts::list(&attempted.after),
        },
        undone: judgement.map(|judged| judged.confirmed_probes.clone()),
        remains: judgement.map(|judged| judged.remaining.clone()),
        held_by: attempted.held.operations(),
    }
}

fn describe_result(task: &RepairTask<'_>, before: &[StepFacts], judged: &RepairResult) -> String {
    let saga = task.describe_saga(before);
    let confirmed = list_in_prose(&judged.confirmed_probes);
    if judged.state == RepairState::Done {
        return match task.repair {
            SagaRepair::Compensate => match task.facts(before).refund() {
                Some(sum) => format!("Compensated {saga}. The probes confirm the refund of {sum}."),
                None => {
                    format!("Compensated {saga}. The probes confirm that nothing is left to undo.")
                }
            },
            SagaRepair::Complete => format!("Completed {saga}. The probes confirm {confirmed}."),
        };
    }

    let repair = task.repair.noun();
    let mut sentences = vec![format!(
        "The {repair} of {saga} {}.",
        judged.state.predicate()
    )];
    // The reason for an unconfirmed repair only repeats its state.
    if judged.state != RepairState::Made {
        sentences.extend(judged.why.as_deref().map(as_sentence));
    }
    if task.repair == SagaRepair::Compensate && !confirmed.is_empty() {
        sentences.push(format!("Nothing is left to undo for {confirmed}."));
    }
    if !judged.remaining.is_empty() {
        let remaining = list_in_prose(&judged.remaining);
        sentences.push(format!("What remains unresolved is {remaining}."));
    }
    if judged.state == RepairState::CompensationFailed {
        let retry = command!("saga compensate {} --again", quote(&task.saga.saga_id));
        sentences.push(format!("Once the cause is fixed, run {retry}."));
    }
    sentences.join(" ")
}

/// Returns the exit status for some repairs: 1 if one failed, 3 if one is unconfirmed or only some
/// were made, and 6 if all were skipped.
pub fn exit_status(tally: ItemTally) -> ExitStatus {
    if tally.failed > 0 {
        ExitStatus::Failed
    } else if tally.pending > 0 || (tally.skipped > 0 && tally.done > 0) {
        ExitStatus::Partial
    } else if tally.skipped > 0 {
        ExitStatus::Conflict
    } else {
        ExitStatus::Ok
    }
}

/// The error for an id that does not match exactly one saga.
pub fn no_unique_saga_error(saga_id: &str, kinds: &[String]) -> Error {
    match kinds {
        [] => {
            let error = Error::not_found(format!("no configured saga has the id {saga_id}"));
            match ShortId::parse(saga_id) {
                Some(_) => error.hint(
                    "short ids work only in changes that prompt, so use the whole id with `--yes`",
                ),
                None => error,
            }
        }
        [kind, others @ ..] if others.iter().all(|other| other == kind) => Error::conflict(
            format!("the saga.{kind} query returned several rows for {saga_id}"),
        ),
        kinds => Error::usage(format!(
            "{saga_id} matches several sagas: {}",
            kinds.join(", ")
        ))
        .hint("choose one with `--saga`"),
    }
}
