//! Builds the outcomes of items.

use serde_json::Value;

use crate::base::sentences::Sentences;
use crate::domain::change::{ItemOutcome, ItemResult, ItemTally, PlannedItem};
use crate::domain::objection::{Objection, ObjectionCode};
use crate::error::{Error, ExitStatus};
use crate::store::OperationResult;

/// The outcome of an item that was changed. `after` describes the new state of its row.
pub fn done<F>(item: &PlannedItem<F>, after: Value) -> ItemOutcome {
    ItemOutcome {
        requested_id: item.requested_id.to_string(),
        target: item.target.clone(),
        result: ItemResult::Done,
        code: None,
        effects: item.effects.clone(),
        explanation: String::new(),
        objections: Vec::new(),
        warnings: item.warnings.clone(),
        after,
    }
}

/// The outcome of an item that had no objection, but could not be changed after all.
pub fn not_done<F>(
    item: &PlannedItem<F>,
    result: ItemResult,
    code: ObjectionCode,
    explanation: impl Into<String>,
) -> ItemOutcome {
    ItemOutcome {
        effects: Vec::new(),
        explanation: explanation.into(),
        ..done(item, Value::Null).unchanged(result, code)
    }
}

/// The code of an item that was handed to the service, which finishes it automatically.
pub const HANDED_OVER: &str = "handed-over";

/// Marks the items that were handed to the service as pending, because for the operator they are
/// not done yet.
pub fn mark_handed_over_as_pending(result: &OperationResult) -> OperationResult {
    let mut reported = result.clone();
    for outcome in &mut reported.outcomes {
        if outcome.code.as_deref() == Some(HANDED_OVER) {
            outcome.result = ItemResult::Pending;
        }
    }
    reported
}

/// The outcome of an item whose row was no longer in the expected state.
pub fn moved<F>(item: &PlannedItem<F>) -> ItemOutcome {
    let message = "The row changed in the meantime.";
    not_done(item, ItemResult::Skipped, ObjectionCode::Moved, message)
}

/// The outcome of an item with objections. Override flags are named only if they would help.
pub fn refused<F>(item: &PlannedItem<F>, overrides: &[&'static str]) -> ItemOutcome {
    let objections = item.decisive_objections(overrides);
    let code = objections.first().map(|first| first.code.name().to_owned());

    let objections = without_consequences(objections);
    let mut reasons = Sentences::default();
    for objection in &objections {
        reasons.extend(objection.explain().iter());
    }

    let result = if item.target.is_some() {
        ItemResult::Skipped
    } else {
        ItemResult::Failed
    };

    ItemOutcome {
        result,
        code,
        objections: objections.into_iter().cloned().collect(),
        effects: Vec::new(),
        explanation: reasons.to_string(),
        ..done(item, Value::Null)
    }
}

/// Leaves out the objections that only follow from another item's, unless there are no others.
pub fn without_consequences(mut objections: Vec<&Objection>) -> Vec<&Objection> {
    if !objections
        .iter()
        .all(|objection| objection.is_consequence())
    {
        objections.retain(|objection| !objection.is_consequence());
    }
    objections
}

pub(super) fn refused_by_server<F>(item: &PlannedItem<F>, error: &Error) -> ItemOutcome {
    let reason = error.message_with_causes();
    not_done(
        item,
        ItemResult::Failed,
        ObjectionCode::ServerRefused,
        reason,
    )
}

/// The exit code of a change: 0 if all items were done, 3 if some were, and 6 if none were.
pub fn exit_status(tally: ItemTally) -> ExitStatus {
    if tally.done == tally.matched() {
        ExitStatus::Ok
    } else if tally.done == 0 {
        ExitStatus::Conflict
    } else {
        ExitStatus::Partial
    }
}
