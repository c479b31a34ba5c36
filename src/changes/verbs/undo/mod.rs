//! The rules of `undo`, which takes an operation back item by item.
//!
//! The record of an item has the old row in `before`, and everything that the change altered in
//! `after`. An item is refused if its row no longer matches `after`. Add each new verb to
//! `UndoMethod::of`.

mod plan;
mod verb;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use uuid::Uuid;

pub use self::verb::Undoing;
use super::guards::rerun::RerunGuard;
use crate::changes::verbs::work_rows::attempt_limit;
use crate::domain::backoff::DEFAULT_MAX_ATTEMPTS;
use crate::domain::change::Action;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::recorded::{self, was_given};
use crate::invocation::suggest::command;
use crate::store::operator::bulk::Operation;
use crate::store::operator::undo::undone_operation;

pub fn items(count: u64) -> String {
    if count == 1 {
        "1 item".to_owned()
    } else {
        format!("{count} items")
    }
}

/// Checks that the operation has ended and can be undone, and returns the method.
pub fn check(id: Uuid, found: &Operation) -> Result<(UndoMethod, Action)> {
    if found.is_open() {
        return Err(Error::new(
            ExitStatus::Conflict,
            format!(
                "the {} has not finished: {} of {} remaining",
                found.action,
                found.pending,
                items(found.tally().matched())
            ),
        )
        .hint(format!(
            "run {} to resume it",
            command!("operation resume {id}")
        ))
        .hint(format!(
            "or cancel it with {}, then undo its changes with {}",
            command!("operation cancel {id}"),
            command!("undo {id}")
        )));
    }

    let action = found.action().ok_or_else(|| {
        Error::new(
            ExitStatus::Schema,
            format!("this version of whizbang can't undo '{}'", found.action),
        )
        .hint("use the version that made the change")
    })?;

    let method =
        UndoMethod::of(action).ok_or_else(|| cannot_undo(action, id, &found.parameters))?;
    Ok((method, action))
}

#[derive(Deserialize, Serialize)]
struct UndoOptions {
    operation: Uuid,
    undoes: String,
    max_attempts: Option<i32>,
}

/// Rebuilds the verb from a recorded plan. Fails if this version does not know the action to undo.
pub fn undoing(parameters: &Value) -> Result<Undoing> {
    let UndoOptions {
        operation,
        undoes,
        max_attempts,
    } = recorded::options(parameters)?;
    let action = undoes.parse().ok();
    let options = action.and_then(|action| Options::new(operation, action));
    let options = options.ok_or_else(|| {
        Error::schema("this version of whizbang can't tell what the plan should undo")
    })?;

    Ok(Undoing::new(Options {
        reset_attempts: was_given(parameters, attempt_limit::RESET),
        max_attempts: max_attempts.unwrap_or(options.max_attempts),
        rerun: RerunGuard::recorded(parameters),
        ..options
    }))
}

impl Options {
    /// The default options for undoing an operation. `None` if its action cannot be undone.
    pub fn new(operation: Uuid, action: Action) -> Option<Self> {
        Some(Self {
            operation,
            action,
            method: UndoMethod::of(action)?,
            reset_attempts: false,
            max_attempts: DEFAULT_MAX_ATTEMPTS,
            rerun: RerunGuard::default(),
            checks_earlier_letters: true,
        })
    }
}

/// Explains why an action has no undo, and what to do instead.
fn cannot_undo(action: Action, id: Uuid, parameters: &Value) -> Error {
    let (why, instead) = match action {
        Action::Purge => (
            "there is a separate command for restoring dead letters",
            format!(
                "run {} to restore them from the audit log",
                command!("dlq restore {id}")
            ),
        ),
        Action::Erase => (
            "no copy was kept",
            format!("{} shows what was erased", command!("audit show {id}")),
        ),
        Action::Restore => (
            "only a purge can remove the finished dead letters it restored",
            format!(
                "delete them again with {}",
                command!("dlq purge --older-than ..")
            ),
        ),
        Action::Undo => (
            "it is an undo operation",
            undone_operation(parameters).map_or_else(
                || format!("{} shows what was done", command!("audit list")),
                |first| {
                    let show = command!("audit show {first}");
                    format!("find the original command with {show}, then run it again")
                },
            ),
        ),
        Action::Compensate | Action::Complete | Action::Reconcile => (
            "the service made the changes, and whizbang can't reverse them",
            format!("{} shows what was done", command!("audit show {id}")),
        ),
        Action::Policy => (
            "a rule stays in effect until it is changed",
            format!(
                "{} lists the rules, and {} changes them",
                command!("policy show"),
                command!("policy set replay --over 1000")
            ),
        ),
        Action::Look => (
            "it changed nothing",
            format!(
                "{} shows which messages were viewed",
                command!("audit show {id}")
            ),
        ),
        Action::Prune => (
            "the saved rows were deleted, but the audit log still lists each change and its \
             messages",
            format!(
                "{} shows what was done, by whom and why",
                command!("audit list")
            ),
        ),
        Action::Runbook => (
            "each step is a separate change",
            format!(
                "list them with {}, then undo them in reverse order",
                command!("audit list")
            ),
        ),
        Action::Acknowledge => {
            let name = parameters["check"].as_str().unwrap_or("NAME");
            (
                "it expires automatically",
                format!("{} ends it now", command!("check --ack {name} --until +1s")),
            )
        }
        Action::Migrate => (
            "the `whizbang_operator` schema holds the audit log, including this change, and only \
             migrates forward",
            "to remove it, restore a database backup".to_owned(),
        ),
        _ => (
            "it only added an entry to the audit log",
            format!("{} shows what was decided", command!("audit show {id}")),
        ),
    };

    let name = action.name();
    Error::new(
        ExitStatus::Conflict,
        format!("'{name}' can't be undone: {why}"),
    )
    .hint(instead)
}

/// How an action is undone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UndoMethod {
    /// Restore the old values of work rows that were changed in place.
    Row,
    /// Put promoted rows back into their work table.
    PutBack,
    /// Remove replayed rows from their work table.
    TakeOut,
    /// Remove the messages that an edit created, and restore the dead letters that they superseded.
    Unsend,
    /// Restore the old values of dead letters that were changed in place.
    Letter,
    /// Remove imported dead letters.
    Remove,
}

impl UndoMethod {
    fn of(action: Action) -> Option<Self> {
        match action {
            Action::Park | Action::Unpark | Action::Retry | Action::Release => Some(Self::Row),
            Action::Promote => Some(Self::PutBack),
            Action::Replay => Some(Self::TakeOut),
            Action::Edit => Some(Self::Unsend),
            Action::Hold
            | Action::Unhold
            | Action::GiveUp
            | Action::RetryByService
            | Action::Note
            | Action::Sweep
            | Action::ReleaseCohort => Some(Self::Letter),
            Action::Import => Some(Self::Remove),
            Action::Purge
            | Action::Erase
            | Action::Restore
            | Action::Resolve
            | Action::Compensate
            | Action::Complete
            | Action::Reconcile
            | Action::Undo
            | Action::Runbook
            | Action::Acknowledge
            | Action::Policy
            | Action::Look
            | Action::Prune
            | Action::Migrate => None,
        }
    }

    /// Whether items are identified by message id, because they were work rows before the change.
    pub fn by_message(self) -> bool {
        matches!(self, Self::Row | Self::PutBack)
    }

    /// Whether the undo changes, removes or inserts a work row.
    fn has_row(self) -> bool {
        !matches!(self, Self::Letter | Self::Remove)
    }

    /// Whether the undo removes a work row that the change inserted.
    fn takes_out(self) -> bool {
        matches!(self, Self::TakeOut | Self::Unsend)
    }
}

#[derive(Clone, Copy, Debug)]
pub struct Options {
    pub operation: Uuid,
    pub action: Action,
    pub method: UndoMethod,
    pub reset_attempts: bool,
    pub max_attempts: i32,
    pub rerun: RerunGuard,
    /// Whether to refuse a row that would return ahead of an earlier dead letter of its stream.
    pub checks_earlier_letters: bool,
}
