//! The rules of `undo`, which reverses an operation item by item.
//!
//! The record of an item has the old row in `before`, and everything that the change altered in
//! `after`. An item is refused if its row no longer matches `after`. Add each new verb to
//! `UndoMethod::for_action`.

mod drift;
mod plan;
mod stops;
mod verb;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use uuid::Uuid;

pub use self::drift::is_too_late;
pub use self::verb::UndoVerb;
use crate::base::text::counted;
use crate::changes::verbs::guards::flags::{AtMostOnceGuard, RerunGuard};
use crate::changes::verbs::work_rows::attempt_limit;
use crate::domain::change::ChangeAction;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::recorded::{self, was_given};
use crate::invocation::suggest::command;
use crate::session::context::Context;
use crate::store::operator::bulk::OperationProgress;
use crate::store::operator::undo::{DoneItem, undone_operation};

/// Checks that the operation has ended and can be undone, and returns the method.
pub fn check_undoable(
    id: Uuid,
    operation: &OperationProgress,
) -> Result<(UndoMethod, ChangeAction)> {
    if operation.is_open() {
        let message = format!(
            "the {} has not finished: {} of {} remaining",
            operation.action,
            operation.pending,
            counted(operation.tally().matched(), "item", "items")
        );
        let resume = command!("operation resume {id}");
        let cancel = command!("operation cancel {id}");
        let undo = command!("undo {id}");
        return Err(Error::conflict(message)
            .hint(format!("run {resume} to resume it"))
            .hint(format!(
                "or cancel it with {cancel}, then undo its changes with {undo}"
            )));
    }

    let action = operation.action.known().ok_or_else(|| {
        Error::new(
            ExitStatus::Schema,
            format!("this version of whizbang can't undo '{}'", operation.action),
        )
        .hint("use the version that made the change")
    })?;

    let method = UndoMethod::for_action(action)
        .ok_or_else(|| cannot_undo_error(action, id, &operation.parameters))?;
    Ok((method, action))
}

#[derive(Deserialize, Serialize)]
struct RecordedUndoOptions {
    operation: Uuid,
    undoes: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    max_attempts: Option<i32>,
}

/// Rebuilds the verb from a recorded plan. Fails if this version does not know the action to undo.
pub fn from_plan(parameters: &Value, context: &Context<'_>) -> Result<UndoVerb> {
    let RecordedUndoOptions {
        operation,
        undoes,
        max_attempts,
    } = recorded::parse_options(parameters)?;
    let defaults = undoes
        .parse()
        .ok()
        .and_then(|action| UndoSettings::new(operation, action))
        .ok_or_else(|| {
            Error::schema("this version of whizbang can't tell what the plan should undo")
        })?;

    UndoVerb::new(
        UndoSettings {
            reset_attempts: was_given(parameters, attempt_limit::RESET_ATTEMPTS),
            max_attempts,
            at_most_once: AtMostOnceGuard::from_recorded(parameters),
            rerun: RerunGuard::from_recorded(parameters),
            ..defaults
        },
        context,
    )
}

impl UndoSettings {
    /// Returns the default settings for undoing an operation, or `None` if its action cannot be
    /// undone.
    pub fn new(operation: Uuid, action: ChangeAction) -> Option<Self> {
        Some(Self {
            operation,
            action,
            method: UndoMethod::for_action(action)?,
            reset_attempts: false,
            max_attempts: None,
            at_most_once: AtMostOnceGuard::default(),
            rerun: RerunGuard::default(),
            purpose: UndoPurpose::Requested,
        })
    }
}

/// Explains why an action has no undo, and what to do instead.
fn cannot_undo_error(action: ChangeAction, id: Uuid, parameters: &Value) -> Error {
    let message = format!(
        "'{}' can't be undone: {}",
        action.name(),
        explain_missing_undo(action)
    );
    Error::conflict(message).hint(suggest_alternative(action, id, parameters))
}

fn explain_missing_undo(action: ChangeAction) -> &'static str {
    match action {
        ChangeAction::Purge => "there is a separate command for restoring dead letters",
        ChangeAction::Erase => "no copy was kept",
        ChangeAction::Redeliver => "the receptors run at once",
        ChangeAction::Rebuild => "the service keeps no copy of the earlier read models",
        ChangeAction::SetAside => "the messages return with the one that blocks them",
        ChangeAction::Restore => "only a purge can remove the finished dead letters it restored",
        ChangeAction::Undo => "only the original command can repeat the change",
        ChangeAction::Compensate | ChangeAction::Complete | ChangeAction::Reconcile => {
            "whizbang can't reverse what a repair's statement or command did"
        }
        ChangeAction::Policy => "a rule stays in effect until it is changed",
        ChangeAction::Look => "it changed nothing",
        ChangeAction::Prune => {
            "the saved rows were deleted, but the audit log still lists each change and its \
             messages"
        }
        ChangeAction::Runbook => "each step is a separate change",
        ChangeAction::Retire => "the job is watched again when it next runs",
        ChangeAction::Acknowledge => "it expires automatically",
        ChangeAction::Migrate => {
            "the `whizbang_operator` schema holds the audit log, including this change, and only \
             migrates forward"
        }
        _ => "it only added an entry to the audit log",
    }
}

fn suggest_alternative(action: ChangeAction, id: Uuid, parameters: &Value) -> String {
    let show = command!("audit show {id}");
    let list = command!("audit list");
    match action {
        ChangeAction::Purge => {
            let restore = command!("dlq restore {id}");
            format!("run {restore} to restore them from the audit log")
        }
        ChangeAction::Erase => format!("{show} shows what was erased"),
        ChangeAction::SetAside => {
            format!("{} lists the blocking messages", command!("stream blocked"))
        }
        ChangeAction::Restore => {
            let purge = command!("dlq purge --older-than ..");
            format!("delete them again with {purge}")
        }
        ChangeAction::Undo => match undone_operation(parameters) {
            Some(original) => {
                let show = command!("audit show {original}");
                format!("find the original command with {show}, then run it again")
            }
            None => format!("{list} shows what was done"),
        },
        ChangeAction::Compensate
        | ChangeAction::Complete
        | ChangeAction::Reconcile
        | ChangeAction::Redeliver
        | ChangeAction::Rebuild => {
            format!("{show} shows what was done")
        }
        ChangeAction::Policy => format!(
            "{} lists the rules, and {} changes them",
            command!("policy show"),
            command!("policy set replay --over 1000")
        ),
        ChangeAction::Look => format!("{show} shows which messages were viewed"),
        ChangeAction::Prune => format!("{list} shows what was done, by whom and why"),
        ChangeAction::Runbook => format!("list them with {list}, then undo them in reverse order"),
        ChangeAction::Acknowledge => {
            let name = parameters["check"].as_str().unwrap_or("NAME");
            format!("{} ends it now", command!("check --unack {name}"))
        }
        ChangeAction::Migrate => "to remove it, restore a database backup".to_owned(),
        _ => format!("{show} shows what was decided"),
    }
}

/// How an action is undone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UndoMethod {
    /// Restore the old values of work rows that were changed in place.
    RestoreRow,
    /// Return promoted rows to their work table.
    ReinsertRow,
    /// Remove replayed rows from their work table.
    RemoveRow,
    /// Remove the messages that an edit created, and restore the dead letters that they superseded.
    RemoveEditedRow,
    /// Restore the old values of dead letters that were changed in place.
    RestoreDeadLetter,
    /// Remove imported dead letters.
    RemoveDeadLetter,
}

impl UndoMethod {
    fn for_action(action: ChangeAction) -> Option<Self> {
        match action {
            ChangeAction::Park
            | ChangeAction::Unpark
            | ChangeAction::Retry
            | ChangeAction::Release => Some(Self::RestoreRow),
            ChangeAction::Promote => Some(Self::ReinsertRow),
            ChangeAction::Replay => Some(Self::RemoveRow),
            ChangeAction::Edit => Some(Self::RemoveEditedRow),
            ChangeAction::Hold
            | ChangeAction::Unhold
            | ChangeAction::GiveUp
            | ChangeAction::RetryByService
            | ChangeAction::Note
            | ChangeAction::Sweep
            | ChangeAction::ReleaseCohort => Some(Self::RestoreDeadLetter),
            ChangeAction::Import => Some(Self::RemoveDeadLetter),
            ChangeAction::Purge
            | ChangeAction::Redeliver
            | ChangeAction::Rebuild
            | ChangeAction::SetAside
            | ChangeAction::Erase
            | ChangeAction::Restore
            | ChangeAction::Resolve
            | ChangeAction::Compensate
            | ChangeAction::Complete
            | ChangeAction::Reconcile
            | ChangeAction::Undo
            | ChangeAction::Runbook
            | ChangeAction::Retire
            | ChangeAction::Acknowledge
            | ChangeAction::Policy
            | ChangeAction::Look
            | ChangeAction::Prune
            | ChangeAction::Migrate
            | ChangeAction::Request => None,
        }
    }

    /// Whether items are identified by message id, because they were work rows before the change.
    pub fn is_keyed_by_message(self) -> bool {
        matches!(self, Self::RestoreRow | Self::ReinsertRow)
    }

    /// The id by which an undo knows a recorded item.
    pub fn id_of(self, done: &DoneItem) -> Option<Uuid> {
        if self.is_keyed_by_message() {
            Some(done.message_id)
        } else {
            done.dead_letter_id
        }
    }

    /// Whether the undo changes, removes or inserts a work row.
    fn touches_work_row(self) -> bool {
        !matches!(self, Self::RestoreDeadLetter | Self::RemoveDeadLetter)
    }

    /// Whether the undo removes a work row that the change inserted.
    fn removes_work_row(self) -> bool {
        matches!(self, Self::RemoveRow | Self::RemoveEditedRow)
    }
}

/// The operation to undo, and the options that control how.
#[derive(Clone, Copy, Debug)]
pub struct UndoSettings {
    pub operation: Uuid,
    pub action: ChangeAction,
    pub method: UndoMethod,
    pub reset_attempts: bool,
    pub max_attempts: Option<i32>,
    pub at_most_once: AtMostOnceGuard,
    pub rerun: RerunGuard,
    pub purpose: UndoPurpose,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UndoPurpose {
    Requested,
    /// A repair releases what it has just held. Its messages return as they were, despite the hazards
    /// that they had before.
    ReleaseOfRepair,
    /// A replay takes back its unsent waves. The service would retry them by id, so those that were due
    /// need a decision.
    EndOfWaves,
}
