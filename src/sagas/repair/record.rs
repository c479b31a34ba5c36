//! Builds the audit record and the report of a repair attempt.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

use super::AttemptResult;
use super::task::{RepairInitiator, RepairTask};
use crate::base::sentences::{as_sentence, list_in_prose};
use crate::changes::new_operation_spec;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult};
use crate::domain::saga::repair::{
    ParticipantAnswer, RepairKey, RepairResult, RepairState, SagaRepair,
};
use crate::error::{Error, ExitStatus, Result};
use crate::flags::reason::ActionReason;
use crate::invocation::suggest::{command, quote};
use crate::session::context::Context;
use crate::store::OperationSpec;

/// The parameters of a repair's operation, which are enough to carry it out later.
#[derive(Deserialize, Serialize)]
pub struct RepairOptions {
    pub saga: String,
    pub saga_id: String,
    pub invariant: String,
    pub repair: String,
    repair_key: Option<Uuid>,
    by: Option<String>,
    policy: Option<String>,
    pub version: Option<String>,
    /// The revision of the saga that an approval covers. Only plans have one, and plans from
    /// version 0.1.0 lack it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub revision: Option<String>,
    #[serde(default)]
    pub again: bool,
}

impl RepairOptions {
    pub fn selection(&self) -> Value {
        json!({"saga": self.saga, "saga_id": self.saga_id})
    }
}

impl RepairTask<'_> {
    pub fn to_options(&self, key: &RepairKey) -> RepairOptions {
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
            revision: None,
            again: self.is_repeat(),
        }
    }
}

/// Builds the specification of an attempt's operation.
pub(super) fn build_operation_spec(
    context: &Context<'_>,
    task: &RepairTask<'_>,
    key: &RepairKey,
    action_reason: &ActionReason,
) -> Result<OperationSpec> {
    // Policies use the action to distinguish a job's repairs from an operator's. `audit list` finds
    // them under both names.
    let action = if matches!(task.initiator, RepairInitiator::Job { .. }) {
        ChangeAction::Reconcile
    } else {
        task.repair.action()
    };
    let options = task.to_options(key);

    Ok(OperationSpec {
        selection: options.selection(),
        parameters: json!(options),
        requested_ids: vec![key.saga_id.clone()],
        ..new_operation_spec(context, action, action_reason)?
    })
}

pub(super) fn build_outcome(
    task: &RepairTask<'_>,
    key: &RepairKey,
    attempted: &AttemptResult,
) -> ItemOutcome {
    let answers = |replies: &[ParticipantAnswer]| -> Value {
        let answers: BTreeMap<&str, String> = replies
            .iter()
            .map(|reply| (reply.probe.as_str(), reply.answer.to_string()))
            .collect();
        json!(answers)
    };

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
    let message = match (&attempted.refusal, &attempted.judgement) {
        (Some(refusal), _) => refusal.reason.clone(),
        (None, Some(judged)) => describe_result(task, judged),
        (None, None) => String::new(),
    };

    ItemOutcome {
        requested_id: key.saga_id.clone(),
        target: None,
        result,
        code,
        message,
        warnings: attempted.held.warnings(),
        after: json!({
            "saga": key.saga,
            "saga_id": key.saga_id,
            "invariant": key.invariant,
            "repair_key": key.id(),
            "state": state.map(RepairState::name),
            "version": attempted.version,
            "probes": {"before": answers(&attempted.before), "after": answers(&attempted.after)},
            "undone": attempted.judgement.as_ref().map(|judged| &judged.confirmed_probes),
            "remains": attempted.judgement.as_ref().map(|judged| &judged.remaining),
            "held_by": attempted.held.operations(),
        }),
    }
}

fn describe_result(task: &RepairTask<'_>, judged: &RepairResult) -> String {
    let saga = task.describe_saga();
    let confirmed = list_in_prose(&judged.confirmed_probes);
    if judged.state == RepairState::Done {
        return match task.repair {
            SagaRepair::Compensate => {
                format!("Compensated {saga}. The probes find nothing left of {confirmed}.")
            }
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
        sentences.push(format!("Nothing is left of {confirmed}."));
    }
    if !judged.remaining.is_empty() {
        let remaining = list_in_prose(&judged.remaining);
        sentences.push(format!("That leaves {remaining}."));
    }
    if judged.state == RepairState::CompensationFailed {
        let retry = command!("saga compensate {} --again", quote(&task.saga.saga_id));
        sentences.push(format!("To retry, run {retry}."));
    }
    sentences.join(" ")
}

/// Returns the exit status for some repairs: 1 if one failed, 3 if one is unconfirmed or only some
/// were made, and 6 if all were skipped.
pub fn exit_status(results: &[ItemResult]) -> ExitStatus {
    let has_result = |wanted| results.contains(&wanted);
    if has_result(ItemResult::Failed) {
        ExitStatus::Failed
    } else if has_result(ItemResult::Pending)
        || (has_result(ItemResult::Skipped) && has_result(ItemResult::Done))
    {
        ExitStatus::Partial
    } else if has_result(ItemResult::Skipped) {
        ExitStatus::Conflict
    } else {
        ExitStatus::Ok
    }
}

/// The error for an id that does not match exactly one saga.
pub fn no_unique_saga_error(saga_id: &str, kinds: &[String]) -> Error {
    match kinds {
        [] => Error::not_found(format!("no configured saga has the id {saga_id}")),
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
