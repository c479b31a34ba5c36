//! Applies an undo: locks the rows, checks them again, and restores them from the before-images.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use uuid::Uuid;

use super::plan::{Item, find, plan};
use super::{Options, UndoMethod};
use crate::changes::verbs::work_rows::{attempt_limit, is_due, with_notified};
use crate::changes::{Locks, OnLocked, Verb, done, moved};
use crate::domain::change::{Action, Outcome, Planned};
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::operator::{self, images};
use crate::store::service::writes::undo::{self, Promoted};
use crate::store::service::writes::wakeups::{self, Notified};
use crate::store::service::{dead_letters, work_rows};
use crate::store::{AuditedTx, ReadTx};

pub struct Undoing {
    options: Options,
}

#[derive(Default)]
struct UndoResults {
    /// Ordinals of the items that were undone.
    done: BTreeSet<i32>,
    /// Which workers were notified, for each table.
    notified: BTreeMap<WorkTable, Notified>,
}

impl Undoing {
    pub fn new(options: Options) -> Self {
        Self { options }
    }

    /// Undoes the items of one table.
    async fn change(
        &self,
        tx: &mut AuditedTx<'_>,
        table: WorkTable,
        items: &[(i32, &Item)],
        changes: &mut UndoResults,
    ) -> Result<()> {
        let Options {
            operation,
            reset_attempts,
            ..
        } = self.options;
        let ordinals: Vec<i32> = items.iter().map(|(_, item)| item.done.ordinal).collect();
        self.record_before(tx, table, items).await?;

        match self.options.method {
            UndoMethod::Row => {
                let rows: Vec<(i32, Uuid)> = items
                    .iter()
                    .map(|(_, item)| (item.done.ordinal, item.done.message_id))
                    .collect();
                let restored =
                    undo::restore_rows(tx, table, operation, &rows, reset_attempts).await?;
                let restored = rows
                    .into_iter()
                    .filter(|(_, message)| restored.contains(message));

                changes.done.extend(restored.map(|(ordinal, _)| ordinal));
            }
            UndoMethod::PutBack => {
                let promoted: Vec<Promoted> = items
                    .iter()
                    .filter_map(|(_, item)| {
                        Some((item.done.ordinal, item.done.message_id, item.placed_at?))
                    })
                    .collect();

                let went_in =
                    undo::put_back(tx, table, operation, &promoted, reset_attempts).await?;
                let went_in = promoted
                    .into_iter()
                    .filter(|(_, message, _)| went_in.contains(message));
                changes.done.extend(went_in.map(|(ordinal, ..)| ordinal));
            }
            UndoMethod::TakeOut | UndoMethod::Unsend => {
                let edited = self.options.method == UndoMethod::Unsend;
                let gone = items.iter().filter(|(_, item)| !item.letter_here);
                let gone: Vec<i32> = gone.map(|(_, item)| item.done.ordinal).collect();
                let taken = undo::take_out(tx, table, operation, &ordinals, &gone, edited).await?;
                changes.done.extend(taken);
            }
            UndoMethod::Letter => {
                changes
                    .done
                    .extend(undo::restore_decisions(tx, operation, &ordinals).await?);
            }
            UndoMethod::Remove => {
                changes
                    .done
                    .extend(undo::remove_imported(tx, operation, &ordinals).await?);
            }
        }

        let claimable: Vec<Option<Uuid>> = items
            .iter()
            .filter(|(_, item)| changes.done.contains(&item.done.ordinal))
            .filter_map(|(_, item)| item.done.row.as_ref())
            .filter(|row| is_due(row.scheduled_for, tx.now()))
            .map(|row| row.stream_id)
            .collect();

        if !claimable.is_empty() {
            changes
                .notified
                .insert(table, wakeups::work(tx, table, &claimable).await?);
        }

        Ok(())
    }

    /// Records the before-image of the work row, or else of the dead letter.
    async fn record_before(
        &self,
        tx: &mut AuditedTx<'_>,
        table: WorkTable,
        items: &[(i32, &Item)],
    ) -> Result<()> {
        let by_rows = self.options.method == UndoMethod::Row || self.options.method.takes_out();
        // A message that was handed to the service has no work row yet.
        let (rows, letters): (Vec<_>, Vec<_>) = items
            .iter()
            .partition(|(_, item)| by_rows && !item.done.handed_over);

        if !rows.is_empty() {
            let ordinals: Vec<i32> = rows.iter().map(|(ordinal, _)| *ordinal).collect();
            let ids: Vec<Uuid> = rows.iter().map(|(_, item)| item.done.row_id).collect();
            images::of_work_rows(tx, table, &ordinals, &ids).await?;
        }

        if letters.is_empty() {
            return Ok(());
        }

        let letters: Vec<(i32, Uuid, String)> = letters
            .iter()
            .filter_map(|(ordinal, item)| {
                Some((
                    *ordinal,
                    item.done.dead_letter_id?,
                    item.done.source_table.clone(),
                ))
            })
            .collect();

        images::of_dead_letters(tx, &letters).await
    }

    fn outcome(&self, item: &Planned<Item>, changes: &UndoResults) -> Outcome {
        let Some(facts) = &item.facts else {
            return moved(item);
        };
        if !changes.done.contains(&facts.done.ordinal) {
            return moved(item);
        }

        let row = facts.done.row.as_ref();
        let mut after = json!({"undoes": self.options.action.name(), "table": facts.table.name()});
        if let Some(row) = row {
            let attempts = if self.options.reset_attempts {
                0
            } else {
                row.attempts
            };
            after["scheduled_for"] = json!(row.scheduled_for);
            after["attempts"] = json!(attempts);

            after["placed_at"] = json!(facts.placed_at);
        }

        if self.options.method.takes_out() {
            after["dead_letter"] = json!(if facts.letter_here {
                "restored"
            } else {
                "made anew"
            });
        }

        let notified = changes.notified.get(&facts.table).filter(|_| row.is_some());
        done(item, with_notified(&item.effect, notified), after)
    }
}

impl Verb for Undoing {
    type Facts = Item;

    fn action(&self) -> Action {
        Action::Undo
    }

    fn overrides(&self) -> Vec<&'static str> {
        let reset = self.options.reset_attempts.then_some(attempt_limit::RESET);
        reset
            .into_iter()
            .chain(self.options.rerun.given())
            .collect()
    }

    fn parameters(&self) -> Value {
        let Options {
            operation,
            action,
            max_attempts,
            ..
        } = self.options;

        json!(super::UndoOptions {
            operation,
            undoes: action.name().to_owned(),
            max_attempts: Some(max_attempts)
        })
    }

    async fn plan(&self, tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<Vec<Planned<Item>>> {
        plan(tx, ids, self.options).await
    }

    fn rows(&self, item: &Planned<Item>) -> Vec<Uuid> {
        let Some(facts) = &item.facts else {
            return Vec::new();
        };
        let row = facts.row_here.then_some(facts.done.row_id);
        row.into_iter()
            .chain(facts.done.dead_letter_id.filter(|_| facts.letter_here))
            .collect()
    }

    async fn lock(
        &self,
        tx: &mut AuditedTx<'_>,
        ids: &[Uuid],
        on_locked: OnLocked,
    ) -> Result<Locks> {
        if on_locked != OnLocked::Wait {
            // A bulk change locks the rows that the record names, without checking that they still
            // exist.
            let Options {
                operation, method, ..
            } = self.options;
            let done = operator::undo::done(tx, operation, ids, method.by_message()).await?;
            let rows = done
                .iter()
                .filter(|_| method.has_row() && method != UndoMethod::PutBack);
            let rows: Vec<_> = rows
                .filter_map(|done| Some((done.work_table?, done.row_id)))
                .collect();

            // If a message is in two tables, only `find` can tell whether a row that we failed to
            // lock is busy or gone.
            let distinct: BTreeSet<Uuid> = rows.iter().map(|(_, id)| *id).collect();
            if distinct.len() == rows.len() {
                let letters = done.iter().filter(|_| method != UndoMethod::Row);
                let letters: Vec<Uuid> = letters.filter_map(|done| done.dead_letter_id).collect();
                return lock(tx, &rows, &letters, false)
                    .await
                    .map(Locks::without_lookup);
            }
        }

        let found = find(tx, ids, self.options).await?;
        // Rows that no longer exist need no lock.
        let items = || found.iter().filter_map(|item| item.facts.as_ref());
        let rows = items()
            .filter(|item| item.row_here)
            .map(|item| (item.table, item.done.row_id));
        let letters = items()
            .filter(|item| item.letter_here)
            .filter_map(|item| item.done.dead_letter_id);
        let locked = lock(
            tx,
            &rows.collect::<Vec<_>>(),
            &letters.collect::<Vec<_>>(),
            ids.len() == 1,
        )
        .await?;

        Ok(Locks::new(locked, found))
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &Planned<Item>)],
    ) -> Result<Vec<Outcome>> {
        let mut changes = UndoResults::default();
        for table in WorkTable::ALL {
            let of_table: Vec<(i32, &Item)> = items
                .iter()
                .filter_map(|(ordinal, item)| Some((*ordinal, item.facts.as_ref()?)))
                .filter(|(_, item)| item.table == table)
                .collect();
            if !of_table.is_empty() {
                self.change(tx, table, &of_table, &mut changes).await?;
            }
        }

        let due =
            |(_, item): &(i32, &Planned<Item>)| item.facts.as_ref().is_some_and(|facts| facts.due);
        if matches!(self.options.method, UndoMethod::Letter | UndoMethod::Unsend)
            && self.options.action != Action::Note
            && items.iter().any(due)
        {
            wakeups::everyone(tx, wakeups::DEAD_LETTER).await?;
        }

        Ok(items
            .iter()
            .map(|(_, item)| self.outcome(item, &changes))
            .collect())
    }
}

/// Locks work rows and dead letters. Returns the ids that were locked in every table asked for.
async fn lock(
    tx: &mut AuditedTx<'_>,
    rows: &[(WorkTable, Uuid)],
    letters: &[Uuid],
    wait: bool,
) -> Result<BTreeSet<Uuid>> {
    let mut locked = BTreeSet::new();
    let mut left = BTreeSet::new();
    for table in WorkTable::ALL {
        let ids: Vec<Uuid> = rows
            .iter()
            .filter(|(of, _)| *of == table)
            .map(|(_, id)| *id)
            .collect();
        let now = work_rows::lock(tx, table, &ids, wait).await?;
        left.extend(ids.into_iter().filter(|id| !now.contains(id)));
        locked.extend(now);
    }

    if !letters.is_empty() {
        locked.extend(dead_letters::lock(tx, letters, wait).await?);
    }

    Ok(locked.difference(&left).copied().collect())
}
