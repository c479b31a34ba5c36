//! How a repair attempt is recorded and reported.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

use super::AttemptResult;
use super::task::{By, Task};
use crate::changes::new_request;
use crate::domain::change::{Action, ItemResult, Outcome};
use crate::domain::saga::repair::{Key, ParticipantAnswer, Repair, Result as Judged, State};
use crate::error::{Error, ExitStatus, Result};
use crate::flags::reason::ActionReason;
use crate::invocation::suggest::{command, quote};
use crate::session::context::Context;
use crate::store::Request;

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
    /// The revision of the saga that an approval covers. Only plans have one, except those of
    /// 0.1.0.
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

impl Task<'_> {
    pub fn recorded(&self, key: &Key) -> RepairOptions {
        let (by, policy) = match self.by {
            By::Job { policy, .. } => ("job", Some(policy.name().to_owned())),
            By::Person { .. } => ("person", None),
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
            again: self.again(),
        }
    }
}

/// Builds the operation of an attempt.
pub(super) fn request(
    context: &Context<'_>,
    task: &Task<'_>,
    key: &Key,
    why: &ActionReason,
) -> Result<Request> {
    // Policies tell a job's repairs from a person's by the action. `audit list` finds them under
    // both names.
    let action = if matches!(task.by, By::Job { .. }) {
        Action::Reconcile
    } else {
        task.repair.action()
    };
    let options = task.recorded(key);

    Ok(Request {
        selection: options.selection(),
        parameters: json!(options),
        named: vec![key.saga_id.clone()],
        ..new_request(context, action, why)?
    })
}

pub(super) fn outcome(task: &Task<'_>, key: &Key, attempted: &AttemptResult) -> Outcome {
    let answers = |replies: &[ParticipantAnswer]| -> Value {
        let answers: BTreeMap<&str, String> = replies
            .iter()
            .map(|reply| (reply.probe.as_str(), reply.answer.to_string()))
            .collect();
        json!(answers)
    };

    let state = attempted.state();
    let result = match state {
        Some(State::Done) => ItemResult::Done,
        Some(State::CompensationFailed | State::Failed) => ItemResult::Failed,
        Some(State::Refused) | None => ItemResult::Skipped,
        Some(State::Started | State::Made | State::Unknown) => ItemResult::Pending,
    };

    let code = match (&attempted.refusal, state) {
        (Some(refusal), _) => Some(refusal.code.to_owned()),
        (None, Some(State::Done)) => None,
        (None, state) => state.map(|state| state.name().to_owned()),
    };
    let message = match (&attempted.refusal, &attempted.judged) {
        (Some(refusal), _) => refusal.why.clone(),
        (None, Some(judged)) => sentence(task, judged),
        (None, None) => String::new(),
    };

    Outcome {
        named: key.saga_id.clone(),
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
            "state": state.map(State::name),
            "version": attempted.version,
            "probes": {"before": answers(&attempted.before), "after": answers(&attempted.after)},
            "undone": attempted.judged.as_ref().map(|judged| &judged.undone),
            "remains": attempted.judged.as_ref().map(|judged| &judged.remains),
            "held_by": attempted.held.operations(),
        }),
    }
}

fn sentence(task: &Task<'_>, judged: &Judged) -> String {
    let list = |names: &[String]| {
        if names.is_empty() {
            "nothing".to_owned()
        } else {
            names.join(", ")
        }
    };
    let undone = list(&judged.undone);
    let remains = list(&judged.remains);
    let why = judged.why.as_deref().unwrap_or_default();
    let saga_id = quote(&task.saga.saga_id);

    match (judged.state, task.repair) {
        (State::Done, Repair::Compensate) => format!("compensated; confirmed by probes: {undone}"),
        (State::Done, Repair::Complete) => format!("completed; confirmed by probes: {undone}"),
        (State::CompensationFailed, _) => format!(
            "COMPENSATION_FAILED: {why}; undone: {undone}; remaining: {remains}; retry with {}",
            command!("saga compensate {saga_id} --again")
        ),
        (state, repair) => format!("{repair} is {}: {why}; remaining: {remains}", state.name()),
    }
}

/// The exit code: 1 if a repair failed, 3 if one is unconfirmed or only some were made, 6 if all
/// were skipped.
pub fn status(results: &[ItemResult]) -> ExitStatus {
    let any = |wanted| results.contains(&wanted);
    if any(ItemResult::Failed) {
        ExitStatus::Failed
    } else if any(ItemResult::Pending) || (any(ItemResult::Skipped) && any(ItemResult::Done)) {
        ExitStatus::Partial
    } else if any(ItemResult::Skipped) {
        ExitStatus::Conflict
    } else {
        ExitStatus::Ok
    }
}

/// The error for an id that does not match exactly one saga.
pub fn not_one(saga_id: &str, kinds: &[String]) -> Error {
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
