//! Holds a saga's pending messages before it is compensated, so that they do not redo what is being
//! undone.
//!
//! Rows are promoted to held dead letters, so that they do not block what the compensation sends.
//! If the service has no dead letters, they are parked. Projections only follow events, and are
//! left alone.

use uuid::Uuid;

use crate::changes::verbs::dead_letters::hold::{HoldOptions, Holding};
use crate::changes::verbs::dead_letters::{Author, DispositionGuard};
use crate::changes::verbs::guards::handover::{Handover, HandoverGuard};
use crate::changes::verbs::undo::{self, Undoing};
use crate::changes::verbs::work_rows::Guards;
use crate::changes::verbs::work_rows::park::{Parking, ResetFlag};
use crate::changes::verbs::work_rows::promote::{PromoteOptions, Promoting};
use crate::changes::verbs::work_rows::retention::RetentionFlag;
use crate::changes::{Verb, as_part};
use crate::domain::change::Action;
use crate::domain::dead_letter::{DeadLetter, RecoveryRules};
use crate::domain::saga::{Definition, Saga};
use crate::domain::tables::{SourceTable, WorkTable};
use crate::domain::work_row::WorkRow;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::time::Moment;
use crate::invocation::suggest::command;
use crate::session::context::Context;
use crate::store::operator::repairs::{self, Refusal};
use crate::store::service::sagas::messages;
use crate::store::service::streams::EntryContent;
use crate::store::service::writes::promotion;
use crate::store::{Decoded, ReadTx, Request};

/// The pending messages of a saga.
#[derive(Clone, Debug, Default)]
pub struct Pending {
    rows: Vec<Uuid>,
    letters: Vec<Uuid>,
    /// The service's build, to put on the dead letters. `None` if the service has no dead letters.
    generation: Option<String>,
}

impl Pending {
    pub fn count(&self) -> usize {
        self.rows.len() + self.letters.len()
    }
}

/// Finds a saga's pending messages, or says why they cannot be held.
pub async fn look(
    tx: &mut ReadTx<'_>,
    definition: &Definition,
    saga: &Saga,
) -> Result<Result<Pending, Refusal>> {
    let refused = |code, why: String| Ok(Err(Refusal::new(code, why)));
    let Some(queries) = &definition.messages else {
        let why = format!(
            "the saga's messages must be held first, but saga.{} doesn't define them",
            definition.name
        );
        return refused("messages-unknown", why);
    };

    let found = messages::of(tx, queries, saga, messages::Items::All).await?;
    if !found.whole {
        let left_out = found.left_out.first().cloned().unwrap_or_default();
        return refused(
            "messages-unknown",
            format!("can't hold all of its messages; the search skipped {left_out}"),
        );
    }

    let now = tx.now();
    let recovery = tx.capabilities().recovery();
    let mut pending = Pending::default();
    for entry in found.entries {
        match entry.what {
            Some(Decoded::Read(EntryContent::Row(facts))) if advances_saga(&facts.row) => {
                if facts.row.leased(now) {
                    let why = format!("message {} is being processed", entry.message_id);
                    return refused("leased", why);
                }
                pending.rows.push(entry.message_id);
            }
            Some(Decoded::Read(EntryContent::DeadLetter(letter)))
                if comes_back(&letter, recovery) =>
            {
                pending.letters.push(letter.dead_letter_id);
            }
            Some(Decoded::Unreadable(unreadable)) => {
                return refused("messages-unknown", unreadable.to_string());
            }
            Some(Decoded::Read(_)) | None => {}
        }
    }

    if tx.capabilities().dead_letters() {
        let generation = promotion::generation(tx).await?;
        pending.generation = Some(generation.unwrap_or_else(|| "unknown".to_owned()));
    }

    Ok(Ok(pending))
}

/// Whether the row will advance the saga by itself, now or later.
fn advances_saga(row: &WorkRow) -> bool {
    row.table != WorkTable::Perspective
        && row.processed_at.is_none()
        && !row.parked()
        && !row.state_missing
}

/// Whether the service may requeue a dead letter by itself.
fn comes_back(letter: &DeadLetter, recovery: RecoveryRules) -> bool {
    let source = SourceTable::from_wh_name(&letter.source_table);
    source != Some(SourceTable::Perspective) && letter.next(recovery).comes_back()
}

/// The operations that hold the messages of a saga, the last one first.
#[derive(Clone, Debug, Default)]
pub struct Held {
    holds: Vec<HoldOperation>,
}

#[derive(Clone, Debug)]
struct HoldOperation {
    operation: Uuid,
    action: Action,
    ids: Vec<Uuid>,
}

/// The messages that an earlier attempt still holds.
pub async fn held_by(context: &mut Context<'_>, operation: Uuid) -> Result<Held> {
    let recorded = context
        .store
        .read(async |tx| repairs::held_by(tx, operation).await)
        .await?;

    let mut held = Held::default();
    for hold in recorded {
        if let Some(&action) = Action::ALL
            .iter()
            .find(|action| action.name() == hold.action)
        {
            held.holds.push(HoldOperation {
                operation: hold.operation_id,
                action,
                ids: hold.ids,
            });
        }
    }
    Ok(held)
}

impl Held {
    pub fn operations(&self) -> Vec<Uuid> {
        self.holds.iter().map(|hold| hold.operation).collect()
    }

    /// Says how many messages each operation holds, and where to see them.
    pub fn warnings(&self) -> Vec<String> {
        let warning = |hold: &HoldOperation| {
            let count = hold.ids.len();
            let messages = if count == 1 { "message" } else { "messages" };
            let show = command!("audit show {}", hold.operation);
            format!("held {count} saga {messages}; see {show}")
        };
        self.holds.iter().map(warning).collect()
    }

    /// Runs a verb that holds the messages with these ids, as part of the operation `whole`.
    async fn add<V: Verb>(
        &mut self,
        context: &mut Context<'_>,
        verb: &V,
        ids: &[Uuid],
        whole: &Request,
    ) -> Result<()> {
        if ids.is_empty() {
            return Ok(());
        }

        let settled = as_part(context, verb, ids.to_vec(), whole).await?;
        let hold = HoldOperation {
            operation: settled.operation_id,
            action: verb.action(),
            ids: ids.to_vec(),
        };
        self.holds.insert(0, hold);
        Ok(())
    }

    /// Releases all messages. If that fails, it warns and names the command to do so.
    pub async fn release(self, context: &mut Context<'_>, whole: &Request) {
        for HoldOperation {
            operation,
            action,
            ids,
        } in self.holds
        {
            let released = match undo::Options::new(operation, action) {
                Some(options) => {
                    // Undoing the hold must restore these messages even if their streams have
                    // earlier dead letters.
                    let release = Undoing::new(undo::Options {
                        checks_earlier_letters: false,
                        ..options
                    });
                    as_part(context, &release, ids, whole).await.map(drop)
                }
                None => Err(Error::bug(format!("'{}' cannot be undone", action.name()))),
            };

            if let Err(error) = released {
                context.console.warn(&format!(
                    "the saga's messages are still held ({}); run {} to release them",
                    error.with_causes(),
                    command!("undo {operation}")
                ));
            }
        }
    }
}

/// Holds the pending messages. Even after a partial failure, `held` lists those that were held.
pub async fn hold(
    context: &mut Context<'_>,
    pending: &Pending,
    held: &mut Held,
    whole: &Request,
) -> Result<Option<Refusal>> {
    let note = format!("{}: {}", whole.action.name(), whole.reason);
    let rows_author = Author::with_text(context, note.clone())?;
    let letters_author = Author::with_text(context, note)?;

    let result = async {
        hold_rows(context, pending, held, rows_author, whole).await?;
        hold_dead_letters(context, pending, held, letters_author, whole).await
    };
    match result.await {
        Ok(()) => Ok(None),
        Err(error) if error.status() == ExitStatus::Unavailable => Err(error),
        Err(error) => {
            let why = format!("its messages could not be held: {}", error.with_causes());
            Ok(Some(Refusal::new("not-held", why)))
        }
    }
}

async fn hold_rows(
    context: &mut Context<'_>,
    pending: &Pending,
    held: &mut Held,
    author: Author,
    whole: &Request,
) -> Result<()> {
    if pending.generation.is_some() {
        let options = PromoteOptions {
            generation: pending.generation.clone(),
            ..PromoteOptions::default()
        };
        let promote = Promoting::new(author, options, Guards::default());
        held.add(context, &promote, &pending.rows, whole).await
    } else {
        // Accept that the service may delete a parked row, because the audit log keeps a copy.
        let retention = RetentionFlag {
            accept_deletion: true,
        };
        let park = Parking::new(
            Moment::none(),
            retention,
            ResetFlag::default(),
            Guards::default(),
        );
        held.add(context, &park, &pending.rows, whole).await
    }
}

async fn hold_dead_letters(
    context: &mut Context<'_>,
    pending: &Pending,
    held: &mut Held,
    author: Author,
    whole: &Request,
) -> Result<()> {
    let hold = Holding {
        options: HoldOptions {
            until_deploy: false,
        },
        guard: DispositionGuard::default(),
        handover: Handover::new(HandoverGuard::default(), &context.settings),
        author,
    };
    held.add(context, &hold, &pending.letters, whole).await
}
