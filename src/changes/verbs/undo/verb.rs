//! Applies an undo: locks the rows, checks them again, and restores them from the before-images.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use uuid::Uuid;

use super::plan::{UndoItem, find, plan};
use super::{UndoMethod, UndoSettings};
use crate::changes::verbs::work_rows::{attempt_limit, is_due, with_notified};
use crate::changes::{Locks, OnLocked, Verb, done, moved};
use crate::domain::change::{ChangeAction, ItemOutcome, PlannedItem};
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::operator::{self, images};
use crate::store::service::writes::undo::{self, PromotedItem};
use crate::store::service::writes::wakeups::{self, WokenInstances};
use crate::store::service::{dead_letters, work_rows};
use crate::store::{AuditedTx, ReadTx};

pub struct UndoVerb {
    options: UndoSettings,
}

#[derive(Default)]
struct UndoResults {
    /// Ordinals of the items that were undone.
    done: BTreeSet<i32>,
    /// Which workers were notified, for each table.
    notified: BTreeMap<WorkTable, WokenInstances>,
}

impl UndoVerb {
    pub fn new(options: UndoSettings) -> Self {
        Self { options }
    }

    /// Undoes the items of one table.
    async fn undo_in_table(
        &self,
        tx: &mut AuditedTx<'_>,
        table: WorkTable,
        items: &[(i32, &UndoItem)],
        results: &mut UndoResults,
    ) -> Result<()> {
        self.record_before(tx, table, items).await?;
        let undone = self.restore(tx, table, items).await?;
        results.done.extend(undone);

        let claimable: Vec<Option<Uuid>> = items
            .iter()
            .filter(|(_, item)| results.done.contains(&item.done.ordinal))
            .filter_map(|(_, item)| item.done.row.as_ref())
            .filter(|row| is_due(row.scheduled_for, tx.now()))
            .map(|row| row.stream_id)
            .collect();
        if !claimable.is_empty() {
            let notified = wakeups::work(tx, table, &claimable).await?;
            results.notified.insert(table, notified);
        }
        Ok(())
    }

    /// Restores the earlier state of the items, and returns the original ordinals of those for
    /// which that succeeded.
    async fn restore(
        &self,
        tx: &mut AuditedTx<'_>,
        table: WorkTable,
        items: &[(i32, &UndoItem)],
    ) -> Result<BTreeSet<i32>> {
        let UndoSettings {
            operation,
            reset_attempts,
            method,
            ..
        } = self.options;
        let items = || items.iter().map(|(_, item)| item);
        let ordinals: Vec<i32> = items().map(|item| item.done.ordinal).collect();

        match method {
            UndoMethod::Row => {
                let rows: Vec<(i32, Uuid)> = items()
                    .map(|item| (item.done.ordinal, item.done.message_id))
                    .collect();
                let restored =
                    undo::restore_rows(tx, table, operation, &rows, reset_attempts).await?;
                Ok(rows
                    .into_iter()
                    .filter(|(_, message)| restored.contains(message))
                    .map(|(ordinal, _)| ordinal)
                    .collect())
            }
            UndoMethod::PutBack => {
                let promoted: Vec<PromotedItem> = items()
                    .filter_map(|item| {
                        Some((item.done.ordinal, item.done.message_id, item.placed_at?))
                    })
                    .collect();
                let inserted =
                    undo::requeue_promoted(tx, table, operation, &promoted, reset_attempts).await?;
                Ok(promoted
                    .into_iter()
                    .filter(|(_, message, _)| inserted.contains(message))
                    .map(|(ordinal, ..)| ordinal)
                    .collect())
            }
            UndoMethod::TakeOut | UndoMethod::Unsend => {
                let edited = method == UndoMethod::Unsend;
                let deleted_letters: Vec<i32> = items()
                    .filter(|item| !item.letter_exists)
                    .map(|item| item.done.ordinal)
                    .collect();
                undo::revert_replay(tx, table, operation, &ordinals, &deleted_letters, edited).await
            }
            UndoMethod::Letter => undo::restore_decisions(tx, operation, &ordinals).await,
            UndoMethod::Remove => undo::remove_imported(tx, operation, &ordinals).await,
        }
    }

    /// Records the before-image of the work row, or else of the dead letter.
    async fn record_before(
        &self,
        tx: &mut AuditedTx<'_>,
        table: WorkTable,
        items: &[(i32, &UndoItem)],
    ) -> Result<()> {
        let by_rows = self.options.method == UndoMethod::Row || self.options.method.takes_out();
        // A message that was handed to the service has no work row yet.
        let (rows, letters): (Vec<_>, Vec<_>) = items
            .iter()
            .partition(|(_, item)| by_rows && !item.done.handed_over);

        if !rows.is_empty() {
            let ordinals: Vec<i32> = rows.iter().map(|(ordinal, _)| *ordinal).collect();
            let ids: Vec<Uuid> = rows.iter().map(|(_, item)| item.done.row_id).collect();
            images::save_work_rows(tx, table, &ordinals, &ids).await?;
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

        images::save_dead_letters(tx, &letters).await
    }

    fn outcome(&self, item: &PlannedItem<UndoItem>, results: &UndoResults) -> ItemOutcome {
        let Some(facts) = &item.facts else {
            return moved(item);
        };
        if !results.done.contains(&facts.done.ordinal) {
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
            let letter = if facts.letter_exists {
                "restored"
            } else {
                "made anew"
            };
            after["dead_letter"] = json!(letter);
        }

        let notified = if row.is_some() {
            results.notified.get(&facts.table)
        } else {
            None
        };
        done(item, with_notified(&item.effect, notified), after)
    }

    /// Locks the rows that the audit log names, without checking that they still exist.
    ///
    /// Returns `None` if a message is in two tables, because only [`find`] can then tell whether a
    /// row that we failed to lock is busy or gone.
    async fn lock_recorded(&self, tx: &mut AuditedTx<'_>, ids: &[Uuid]) -> Result<Option<Locks>> {
        let UndoSettings {
            operation, method, ..
        } = self.options;
        let recorded = operator::undo::done(tx, operation, ids, method.by_message()).await?;

        let mut rows = Vec::new();
        let mut letters = Vec::new();
        for done in &recorded {
            if method.has_row()
                && method != UndoMethod::PutBack
                && let Some(table) = done.work_table
            {
                rows.push((table, done.row_id));
            }
            if method != UndoMethod::Row {
                letters.extend(done.dead_letter_id);
            }
        }

        let distinct: BTreeSet<Uuid> = rows.iter().map(|(_, id)| *id).collect();
        if distinct.len() != rows.len() {
            return Ok(None);
        }

        let wait = false;
        let locked = lock(tx, &rows, &letters, wait).await?;
        Ok(Some(Locks::without_lookup(locked)))
    }
}

impl Verb for UndoVerb {
    type Facts = UndoItem;

    fn action(&self) -> ChangeAction {
        ChangeAction::Undo
    }

    fn overrides(&self) -> Vec<&'static str> {
        let mut overrides = Vec::new();
        if self.options.reset_attempts {
            overrides.push(attempt_limit::RESET);
        }
        overrides.extend(self.options.rerun.override_flags());
        overrides
    }

    fn parameters(&self) -> Value {
        let UndoSettings {
            operation,
            action,
            max_attempts,
            ..
        } = self.options;

        json!(super::RecordedUndoOptions {
            operation,
            undoes: action.name().to_owned(),
            max_attempts: Some(max_attempts)
        })
    }

    async fn plan(&self, tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<Vec<PlannedItem<UndoItem>>> {
        plan(tx, ids, self.options).await
    }

    fn rows(&self, item: &PlannedItem<UndoItem>) -> Vec<Uuid> {
        let Some(facts) = &item.facts else {
            return Vec::new();
        };

        let mut rows = Vec::new();
        if facts.row_exists {
            rows.push(facts.done.row_id);
        }
        if facts.letter_exists {
            rows.extend(facts.done.dead_letter_id);
        }
        rows
    }

    async fn lock(
        &self,
        tx: &mut AuditedTx<'_>,
        ids: &[Uuid],
        on_locked: OnLocked,
    ) -> Result<Locks> {
        if on_locked != OnLocked::Wait
            && let Some(locks) = self.lock_recorded(tx, ids).await?
        {
            return Ok(locks);
        }

        // Rows that no longer exist need no lock.
        let found = find(tx, ids, self.options).await?;
        let items = || found.iter().filter_map(|item| item.facts.as_ref());
        let rows: Vec<_> = items()
            .filter(|item| item.row_exists)
            .map(|item| (item.table, item.done.row_id))
            .collect();
        let letters: Vec<_> = items()
            .filter(|item| item.letter_exists)
            .filter_map(|item| item.done.dead_letter_id)
            .collect();

        let wait = ids.len() == 1;
        let locked = lock(tx, &rows, &letters, wait).await?;
        Ok(Locks::new(locked, found))
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<UndoItem>)],
    ) -> Result<Vec<ItemOutcome>> {
        let mut results = UndoResults::default();
        for table in WorkTable::ALL {
            let in_table: Vec<(i32, &UndoItem)> = items
                .iter()
                .filter_map(|(ordinal, item)| Some((*ordinal, item.facts.as_ref()?)))
                .filter(|(_, item)| item.table == table)
                .collect();
            if !in_table.is_empty() {
                self.undo_in_table(tx, table, &in_table, &mut results)
                    .await?;
            }
        }

        let any_is_due = items
            .iter()
            .filter_map(|(_, item)| item.facts.as_ref())
            .any(|facts| facts.due);
        if matches!(self.options.method, UndoMethod::Letter | UndoMethod::Unsend)
            && self.options.action != ChangeAction::Note
            && any_is_due
        {
            wakeups::everyone(tx, wakeups::DEAD_LETTER).await?;
        }

        Ok(items
            .iter()
            .map(|(_, item)| self.outcome(item, &results))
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
    let mut busy = BTreeSet::new();
    for table in WorkTable::ALL {
        let ids: Vec<Uuid> = rows
            .iter()
            .filter(|(row_table, _)| *row_table == table)
            .map(|(_, id)| *id)
            .collect();
        let locked_in_table = work_rows::lock(tx, table, &ids, wait).await?;
        busy.extend(ids.into_iter().filter(|id| !locked_in_table.contains(id)));
        locked.extend(locked_in_table);
    }

    if !letters.is_empty() {
        locked.extend(dead_letters::lock(tx, letters, wait).await?);
    }

    Ok(locked.difference(&busy).copied().collect())
}
