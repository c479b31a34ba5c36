//! Holds a saga's pending messages before it is compensated, so that they do not redo what is being
//! undone.
//!
//! Rows are promoted to held dead letters, so that they do not block what the compensation sends.
//! If the service has no dead-letter table, they are parked instead. Projections only reflect
//! events, and are left alone.

use std::collections::BTreeSet;

use uuid::Uuid;

use super::stop::RepairStop;
use super::task::{RepairInitiator, RepairTask};
use super::unheld::UnheldMessages;
use crate::base::message_type::MessageType;
use crate::changes::verbs::dead_letters::NoteAuthor;
use crate::changes::verbs::dead_letters::hold::HoldVerb;
use crate::changes::verbs::undo::{self, UndoVerb};
use crate::changes::verbs::work_rows::WorkRowGuardArgs;
use crate::changes::verbs::work_rows::park::{ParkVerb, ResetFlag};
use crate::changes::verbs::work_rows::promote::{PromoteOptions, PromoteVerb};
use crate::changes::verbs::work_rows::retention::RetentionFlag;
use crate::changes::{Verb, apply_as_part};
use crate::domain::change::ChangeAction;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::postponement::{Postponement, PostponementKind};
use crate::domain::saga::repair::SagaRepair;
use crate::domain::saga::{Saga, SagaDefinition};
use crate::domain::stop::Releaser;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::time::FutureTime;
use crate::invocation::suggest::command;
use crate::sagas::activity::is_of_projection;
use crate::session::context::Context;
use crate::store::operator::bulk::MemberClaim;
use crate::store::operator::repairs;
use crate::store::service::dead_letters;
use crate::store::service::sagas::messages;
use crate::store::service::streams::EntryContent;
use crate::store::{DecodedRow, OperationSpec, ReadTx};

/// The pending messages of a saga.
#[derive(Clone, Debug, Default)]
pub struct PendingSagaMessages {
    /// The ids of all of them, which stay the same if a row becomes a dead letter.
    pub(super) message_ids: Vec<Uuid>,
    /// Their types, as people name them.
    pub(super) types: BTreeSet<String>,
    /// The ids of all the saga's messages, including those that are parked, held or given up.
    pub(super) all_message_ids: Vec<Uuid>,
    row_ids: Vec<Uuid>,
    dead_letter_ids: Vec<Uuid>,
    /// Rows that are parked indefinitely. They are left as they are, because someone chose that,
    /// and only a change can release them.
    pub(super) parked_ids: Vec<Uuid>,
    /// Whether the service can dead-letter them. Otherwise they are parked.
    can_be_promoted: bool,
}

/// Refuses if a message of the saga can run although `held` were held. It has arrived since, or a
/// change that began before the repair has released it.
pub(super) async fn check_nothing_escaped(
    context: &mut Context<'_>,
    task: &RepairTask<'_>,
    held: &PendingSagaMessages,
) -> Result<(), RepairStop> {
    let pending = find_pending(context, task).await?.message_ids;
    match pending.iter().find(|id| !held.message_ids.contains(id)) {
        Some(id) => {
            let why = format!("its message {id} has become ready to run in the meantime");
            Err(RepairStop::refused("moved", why))
        }
        None => Ok(()),
    }
}

/// Finds the messages that a repair must hold first, and refuses if they cannot be held. Only a
/// compensation has any.
pub(super) async fn find_pending(
    context: &mut Context<'_>,
    task: &RepairTask<'_>,
) -> Result<PendingSagaMessages, RepairStop> {
    if task.repair != SagaRepair::Compensate {
        return Ok(PendingSagaMessages::default());
    }

    let read = async |tx: &mut ReadTx<'_>| match read_pending(tx, task.definition, task.saga).await
    {
        Err(RepairStop::Error(error)) => Err(error),
        result => Ok(result),
    };
    let pending = context.store.read(read).await??;

    // A person is warned about these, but nobody would read a job's warning before it pays.
    if let RepairInitiator::Job { .. } = task.initiator {
        let unheld = UnheldMessages::find(context, task, &pending.message_ids).await?;
        if let Some(messages) = unheld.describe() {
            let why = format!(
                "a person must decide whether these messages belong to the saga: {messages}"
            );
            return Err(RepairStop::refused("messages-unknown", why));
        }
    }
    Ok(pending)
}

async fn read_pending(
    tx: &mut ReadTx<'_>,
    definition: &SagaDefinition,
    saga: &Saga,
) -> Result<PendingSagaMessages, RepairStop> {
    let refused = |code, reason: String| Err(RepairStop::refused(code, reason));
    let Some(queries) = &definition.messages else {
        let reason = format!(
            "the saga's messages must be held first, but saga.{} doesn't define them",
            definition.name
        );
        return refused("messages-unknown", reason);
    };

    let search = messages::fetch_for_saga(tx, queries, saga, messages::SagaItemScope::All).await?;
    if let Some(left_out) = search.omissions.first() {
        return refused(
            "messages-unknown",
            format!("can't hold all of its messages; the search skipped {left_out}"),
        );
    }

    let letter_ids = search.entries.iter().map(|entry| entry.key.dead_letter_id);
    let letter_ids = Vec::from_iter(letter_ids.filter(|id| !id.is_nil()));
    let postponements = dead_letters::fetch_postponements(tx, &letter_ids).await?;
    let now = tx.now();
    let mut pending = PendingSagaMessages::default();
    for entry in search.entries {
        pending.all_message_ids.push(entry.message_id);
        let content = match &entry.content {
            Some(DecodedRow::Read(content)) => content,
            Some(DecodedRow::Unreadable(unreadable)) => {
                return refused("messages-unknown", unreadable.to_string());
            }
            None => continue,
        };

        match content {
            EntryContent::Row(facts) if !advances_saga(&facts.row) => continue,
            EntryContent::Row(facts) if facts.row.is_parked() => {
                pending.parked_ids.push(entry.message_id);
                continue;
            }
            EntryContent::Row(facts) if facts.row.is_leased(now) => {
                let reason = format!("message {} is being processed", entry.message_id);
                return refused("leased", reason);
            }
            EntryContent::Row(_) => pending.row_ids.push(entry.message_id),
            EntryContent::DeadLetter(letter)
                if may_be_requeued(letter, postponements.get(&letter.dead_letter_id)) =>
            {
                pending.dead_letter_ids.push(letter.dead_letter_id);
            }
            EntryContent::DeadLetter(_) => continue,
        }
        pending.message_ids.push(entry.message_id);
        pending.types.insert(short_type(content));
    }

    pending.can_be_promoted = tx.rules().can_dead_letter;

    Ok(pending)
}

/// Whether the row would advance the saga if it ran.
fn advances_saga(row: &WorkRow) -> bool {
    row.table != WorkTable::Perspective && row.processed_at.is_none() && !row.is_state_missing
}

/// Whether the service may requeue a dead letter without any change by an operator.
fn may_be_requeued(letter: &DeadLetter, postponement: Option<&Postponement>) -> bool {
    // A reservation ends when its operation is cancelled, so it is no protection.
    let is_reserved = postponement.is_some_and(|hold| hold.kind == PostponementKind::Reserved);
    !is_of_projection(letter) && (letter.next_recovery.may_be_recovered() || is_reserved)
}

/// The type of a message that will run without any change by an operator.
pub(super) fn runnable_type(content: &EntryContent) -> Option<String> {
    let will_run = match content {
        EntryContent::Row(facts) => advances_saga(&facts.row) && !facts.row.is_parked(),
        EntryContent::DeadLetter(letter) => may_be_requeued(letter, None),
    };
    will_run.then(|| short_type(content))
}

fn short_type(content: &EntryContent) -> String {
    let name = match content {
        EntryContent::Row(facts) => facts.row.message_type.as_deref().unwrap_or("unknown"),
        EntryContent::DeadLetter(letter) => &letter.message_type,
    };
    MessageType::new(name).short()
}

/// The operations that hold the messages of a saga, the last one first.
#[derive(Clone, Debug, Default)]
pub struct HeldSagaMessages {
    holds: Vec<HoldOperation>,
}

#[derive(Clone, Debug)]
struct HoldOperation {
    operation: Uuid,
    /// The repair's operation, of which this one is a step.
    parent: Uuid,
    action: ChangeAction,
    ids: Vec<Uuid>,
}

/// Loads the messages that an earlier attempt, recorded as `operation`, still holds.
pub async fn load_held(context: &mut Context<'_>, operation: Uuid) -> Result<HeldSagaMessages> {
    let recorded = context
        .store
        .read(async |tx| repairs::list_holds(tx, operation).await)
        .await?;

    let mut held = HeldSagaMessages::default();
    for hold in recorded {
        if let Some(action) = hold.action.known() {
            held.holds.push(HoldOperation {
                operation: hold.operation_id,
                parent: hold.parent_id,
                action,
                ids: hold.ids,
            });
        }
    }
    Ok(held)
}

/// Names the messages that a repair still holds after its operation was stopped. Returns whether
/// there are any.
pub async fn warn_about_holds(context: &mut Context<'_>, operation: Uuid) -> Result<bool> {
    let holds = load_held(context, operation).await?.operations();
    for hold in &holds {
        context.console.warn(&format!(
            "the repair has put messages of the saga on hold; if it is still running, it releases \
             them, and otherwise {} does",
            command!("undo {hold}")
        ));
    }
    Ok(!holds.is_empty())
}

impl HeldSagaMessages {
    pub fn operations(&self) -> Vec<Uuid> {
        self.holds.iter().map(|hold| hold.operation).collect()
    }

    /// Builds a warning for each operation, with its number of held messages and a command to see
    /// them.
    pub fn warnings(&self) -> Vec<String> {
        let warning = |hold: &HoldOperation| {
            let count = hold.ids.len();
            let messages = if count == 1 { "message" } else { "messages" };
            let show = command!("audit show {}", hold.operation);
            format!("Held {count} saga {messages}. See {show}.")
        };
        self.holds.iter().map(warning).collect()
    }

    /// Runs a verb that holds the messages with these ids, as part of the operation `parent`.
    async fn add<V: Verb>(
        &mut self,
        context: &mut Context<'_>,
        verb: &V,
        ids: &[Uuid],
        parent: &OperationSpec,
    ) -> Result<()> {
        if ids.is_empty() {
            return Ok(());
        }

        let result = apply_as_part(context, verb, &MemberClaim::from_ids(ids), parent).await?;
        let hold = HoldOperation {
            operation: result.operation_id,
            parent: parent.operation_id,
            action: verb.action(),
            ids: ids.to_vec(),
        };
        self.holds.insert(0, hold);
        Ok(())
    }

    /// Releases all messages. If that fails, it warns and suggests the command to release them.
    pub async fn release(self, context: &mut Context<'_>, spec: &OperationSpec) {
        for HoldOperation {
            operation,
            parent,
            action,
            ids,
        } in self.holds
        {
            let release = async {
                let settings = undo::UndoSettings::new(operation, action);
                let settings = settings
                    .ok_or_else(|| Error::bug(format!("'{}' cannot be undone", action.name())))?;
                let settings = undo::UndoSettings {
                    purpose: undo::UndoPurpose::ReleaseOfRepair,
                    ..settings
                };
                let parent = OperationSpec {
                    operation_id: parent,
                    ..spec.clone()
                };
                let verb = UndoVerb::new(settings, context)?;
                apply_as_part(context, &verb, &MemberClaim::from_ids(&ids), &parent).await
            };

            if let Err(error) = release.await {
                context.console.warn(&format!(
                    "the saga's messages are still held ({}); run {} to release them",
                    error.message_with_causes(),
                    command!("undo {operation}")
                ));
            }
        }
    }
}

/// Holds the pending messages. Even after a partial failure, `held` lists those that were held.
pub(super) async fn hold_pending(
    context: &mut Context<'_>,
    pending: &PendingSagaMessages,
    held: &mut HeldSagaMessages,
    parent: &OperationSpec,
) -> Result<(), RepairStop> {
    let note = format!("{}: {}", parent.action.name(), parent.reason);
    let rows_author = NoteAuthor::with_text(context, note.clone())?;
    let dead_letters_author = NoteAuthor::with_text(context, note)?;

    let result = async {
        hold_rows(context, pending, held, rows_author, parent).await?;
        hold_dead_letters(context, pending, held, dead_letters_author, parent).await
    };
    result.await.map_err(|error| match error.status() {
        ExitStatus::Unavailable => error.into(),
        ExitStatus::Declined => RepairStop::refused(
            "not-held",
            "it has messages that its plan didn't show, and holding them needs approval",
        ),
        _ => {
            let cause = error.message_with_causes();
            RepairStop::refused(
                "not-held",
                format!("its messages could not be held: {cause}"),
            )
        }
    })
}

async fn hold_rows(
    context: &mut Context<'_>,
    pending: &PendingSagaMessages,
    held: &mut HeldSagaMessages,
    author: NoteAuthor,
    parent: &OperationSpec,
) -> Result<()> {
    if pending.can_be_promoted {
        let options = PromoteOptions::default();
        let promote = PromoteVerb::new(author, options, WorkRowGuardArgs::default());
        held.add(context, &promote, &pending.row_ids, parent).await
    } else {
        // Accept that the service may delete a parked row, because the audit log keeps a copy.
        let retention = RetentionFlag {
            accept_deletion: true,
        };
        let park = ParkVerb::new(
            Releaser::own(context.operator()?),
            FutureTime::none(),
            retention,
            ResetFlag::default(),
            WorkRowGuardArgs::default(),
        );
        held.add(context, &park, &pending.row_ids, parent).await
    }
}

async fn hold_dead_letters(
    context: &mut Context<'_>,
    pending: &PendingSagaMessages,
    held: &mut HeldSagaMessages,
    author: NoteAuthor,
    parent: &OperationSpec,
) -> Result<()> {
    let hold = HoldVerb::new(author);
    held.add(context, &hold, &pending.dead_letter_ids, parent)
        .await
}
