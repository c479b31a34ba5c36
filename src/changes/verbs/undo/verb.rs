//! Applies an undo: locks the rows, checks them again, and restores them from the before-images.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use uuid::Uuid;

use super::plan::{UndoItem, find, plan, revived_message};
use super::{UndoMethod, UndoSettings, stops};
use crate::changes::verbs::work_rows::{attempt_limit, is_due};
use crate::changes::{ItemBatch, Locks, OnLocked, RunnableMessage, Verb, done, moved};
use crate::domain::audit_record::{RestoredRow, UndoRecord};
use crate::domain::change::{ChangeAction, ItemOutcome, PlannedItem};
use crate::domain::postponement::Postponement;
use crate::domain::replay::late_types::LateTypes;
use crate::domain::stream_hold::StreamHold;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::session::context::Context;
use crate::store::operator::undo::DoneItem;
use crate::store::operator::{self, images};
use crate::store::service::writes::undo::{self, PromotedItem};
use crate::store::service::writes::wakeups;
use crate::store::service::writes::{stream_holds, stream_locks};
use crate::store::service::{dead_letters, work_rows};
use crate::store::{AuditedTx, ReadTx};

pub struct UndoVerb {
    settings: UndoSettings,
    late_types: LateTypes,
    /// The author of the holds that it makes.
    actor: String,
}

impl UndoVerb {
    pub fn new(settings: UndoSettings, context: &Context<'_>) -> Result<Self> {
        Ok(Self {
            settings,
            late_types: context.settings.late_types.or_default().value.clone(),
            actor: context.actor()?.name,
        })
    }

    /// Undoes the items of one table, and returns the original ordinals of those for which that
    /// succeeded.
    async fn undo_in_table(
        &self,
        tx: &mut AuditedTx<'_>,
        table: WorkTable,
        items: &[(i32, &UndoItem)],
    ) -> Result<BTreeSet<i32>> {
        self.save_before_images(tx, table, items).await?;
        let undone = self.restore(tx, table, items).await?;

        let restored = || {
            let items = items.iter().map(|(_, item)| item);
            items.filter(|item| undone.contains(&item.recorded.ordinal))
        };
        let with_older = restored().filter(|item| item.recorded.has_older && !item.returns_on_hold);
        let with_older = Vec::from_iter(with_older.map(|item| item.recorded.ordinal));
        undo::restore_older(tx, self.settings.operation, &with_older).await?;
        let mut to_hold = Vec::new();
        for item in restored().filter(|item| item.returns_on_hold) {
            to_hold.extend(item.recorded.dead_letter_id);
            to_hold.extend(&item.recorded.superseded);
        }
        stops::hold(tx, &self.actor, &to_hold, self.settings).await?;

        let now = tx.now();
        let postponed = items.iter().filter_map(|(_, item)| {
            let done = &item.recorded;
            let was_due = item.row_exists && is_due(done.scheduled_after, now);
            (was_due && !is_due(done.row_before.as_ref()?.scheduled_for, now))
                .then_some(done.row_id)
        });
        stream_holds::hold_postponed(tx, table, postponed);

        let claimable_streams: Vec<Option<Uuid>> = restored()
            .filter_map(|item| item.recorded.row_before.as_ref())
            .filter(|row| is_due(row.scheduled_for, tx.now()))
            .map(|row| row.stream_id)
            .collect();
        if !claimable_streams.is_empty() {
            wakeups::wake_for_work(tx, table, &claimable_streams).await?;
        }
        Ok(BTreeSet::from_iter(undone))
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
        } = self.settings;
        let items = || items.iter().map(|(_, item)| item);
        let ordinals: Vec<i32> = items().map(|item| item.recorded.ordinal).collect();

        match method {
            UndoMethod::RestoreRow => {
                let rows: Vec<(i32, Uuid)> = items()
                    .map(|item| (item.recorded.ordinal, item.recorded.message_id))
                    .collect();
                let restored =
                    undo::restore_rows(tx, table, operation, &rows, reset_attempts).await?;
                Ok(rows
                    .into_iter()
                    .filter(|(_, message_id)| restored.contains(message_id))
                    .map(|(ordinal, _)| ordinal)
                    .collect())
            }
            UndoMethod::ReinsertRow => {
                let promoted: Vec<PromotedItem> = items()
                    .filter_map(|item| {
                        Some((
                            item.recorded.ordinal,
                            item.recorded.message_id,
                            item.placed_at?,
                        ))
                    })
                    .collect();
                let inserted =
                    undo::requeue_promoted(tx, table, operation, &promoted, reset_attempts).await?;
                Ok(promoted
                    .into_iter()
                    .filter(|(_, message_id, _)| inserted.contains(message_id))
                    .map(|(ordinal, ..)| ordinal)
                    .collect())
            }
            UndoMethod::RemoveRow | UndoMethod::RemoveEditedRow => {
                let was_edited = method == UndoMethod::RemoveEditedRow;
                let ordinals_to_recreate: Vec<i32> = items()
                    .filter(|item| !item.letter_exists)
                    .map(|item| item.recorded.ordinal)
                    .collect();
                undo::revert_replay(
                    tx,
                    table,
                    operation,
                    &ordinals,
                    &ordinals_to_recreate,
                    was_edited,
                )
                .await
            }
            UndoMethod::RestoreDeadLetter => {
                undo::restore_decisions(tx, operation, &ordinals).await
            }
            UndoMethod::RemoveDeadLetter => undo::remove_imported(tx, operation, &ordinals).await,
        }
    }

    /// Saves the before-image of each item's work row, or of its dead letter if it has no row.
    async fn save_before_images(
        &self,
        tx: &mut AuditedTx<'_>,
        table: WorkTable,
        items: &[(i32, &UndoItem)],
    ) -> Result<()> {
        let saves_work_rows = self.settings.method == UndoMethod::RestoreRow
            || self.settings.method.removes_work_row();
        // A message that was handed to the service has no work row yet.
        let (rows, dead_letter_items): (Vec<_>, Vec<_>) = items
            .iter()
            .partition(|(_, item)| saves_work_rows && !item.recorded.handed_over);

        if !rows.is_empty() {
            let ordinals: Vec<i32> = rows.iter().map(|(ordinal, _)| *ordinal).collect();
            let ids: Vec<Uuid> = rows.iter().map(|(_, item)| item.recorded.row_id).collect();
            images::save_work_rows(tx, table, &ordinals, &ids).await?;
        }

        if dead_letter_items.is_empty() {
            return Ok(());
        }

        let letters: Vec<_> = dead_letter_items
            .iter()
            .filter_map(|(ordinal, item)| {
                Some((
                    *ordinal,
                    item.recorded.dead_letter_id?,
                    item.recorded.source_table.clone(),
                ))
            })
            .collect();

        images::save_dead_letters(tx, &letters).await
    }

    fn build_outcome(&self, item: &PlannedItem<UndoItem>, undone: &BTreeSet<i32>) -> ItemOutcome {
        let Some(facts) = &item.facts else {
            return moved(item);
        };
        if !undone.contains(&facts.recorded.ordinal) {
            return moved(item);
        }

        let row = facts.recorded.row_before.as_ref();
        let dead_letter = if facts.letter_exists {
            "restored"
        } else {
            "made anew"
        };
        let after = json!(UndoRecord {
            undoes: self.settings.action.name(),
            table: facts.table.name(),
            row: row.map(|row| RestoredRow {
                scheduled_for: row.scheduled_for,
                attempts: if self.settings.reset_attempts {
                    0
                } else {
                    row.attempts
                },
                placed_at: facts.placed_at,
            }),
            dead_letter: self
                .settings
                .method
                .removes_work_row()
                .then_some(dead_letter),
        });

        done(item, after)
    }

    /// Locks the rows that the audit log names, without checking that they still exist.
    ///
    /// Returns `None` if a message is in two tables, because only [`find`] can then tell whether a
    /// row that could not be locked is in use or gone.
    async fn lock_recorded(
        &self,
        tx: &mut AuditedTx<'_>,
        ids: &[Uuid],
        wait_for_lock: bool,
    ) -> Result<Option<Locks>> {
        let UndoSettings {
            operation, method, ..
        } = self.settings;
        let recorded =
            operator::undo::fetch_done_items(tx, operation, ids, method.is_keyed_by_message())
                .await?;

        let mut rows = Vec::new();
        let mut dead_letter_ids = Vec::new();
        for done in &recorded {
            if method.touches_work_row()
                && method != UndoMethod::ReinsertRow
                && let Some(table) = done.work_table
            {
                rows.push((table, done));
            }
            if method != UndoMethod::RestoreRow {
                dead_letter_ids.extend(done.dead_letter_id);
            }
        }

        let distinct_ids: BTreeSet<Uuid> = rows.iter().map(|(_, done)| done.row_id).collect();
        if distinct_ids.len() != rows.len() {
            return Ok(None);
        }

        let contested = self.hold_streams_to_rejoin(tx, &recorded).await?;
        dead_letter_ids.retain(|id| !contested.contains(id));

        let locked = lock(tx, &rows, &dead_letter_ids, wait_for_lock).await?;
        Ok(Some(Locks::without_lookup(locked)))
    }

    /// Holds the streams to which promoted rows return, so that the plan stays true until the
    /// commit. Returns the dead letters of the streams that another session keeps locked.
    async fn hold_streams_to_rejoin(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[DoneItem],
    ) -> Result<BTreeSet<Uuid>> {
        // The INSERT locks no other row, and a trial can't be overtaken.
        if self.settings.method != UndoMethod::ReinsertRow || tx.is_dry_run() {
            return Ok(BTreeSet::new());
        }

        let mut contested = BTreeSet::new();
        for table in WorkTable::ALL {
            let in_table = || {
                let items = items.iter();
                items.filter(|item| item.work_table == Some(table) && !item.is_undone)
            };
            let streams: Vec<Uuid> = in_table().filter_map(|item| item.stream_id).collect();
            let holds = stream_holds::hold(tx, table, &streams).await?;

            for item in in_table() {
                let hold = item.stream_id.and_then(|stream| holds.get(&stream));
                if hold == Some(&StreamHold::Contested) {
                    contested.extend(item.dead_letter_id);
                }
            }
        }
        Ok(contested)
    }
}

impl Verb for UndoVerb {
    type Facts = UndoItem;
    type Prefetched = ();

    fn action(&self) -> ChangeAction {
        ChangeAction::Undo
    }

    fn overrides(&self) -> Vec<&'static str> {
        let mut overrides = Vec::new();
        if self.settings.reset_attempts {
            overrides.push(attempt_limit::RESET_ATTEMPTS);
        }
        overrides.extend(self.settings.at_most_once.override_flags());
        overrides.extend(self.settings.rerun.override_flags());
        overrides
    }

    fn parameters(&self) -> Value {
        let UndoSettings {
            operation,
            action,
            max_attempts,
            ..
        } = self.settings;

        json!(super::RecordedUndoOptions {
            operation,
            undoes: action.name().to_owned(),
            max_attempts
        })
    }

    async fn plan(
        &self,
        tx: &mut ReadTx<'_>,
        batch: ItemBatch<'_>,
    ) -> Result<Vec<PlannedItem<UndoItem>>> {
        plan(tx, batch.ids, self.settings, &self.late_types).await
    }

    fn makes_runnable<'i>(&self, item: &'i PlannedItem<UndoItem>) -> Option<RunnableMessage<'i>> {
        if item.objections.iter().any(|it| it.flag.is_none()) {
            return None;
        }
        revived_message(item.facts.as_ref()?, self.settings)
    }

    /// Refusing the undo of a give-up would leave a message given up that someone wants back.
    fn keep_from_running(&self, item: &mut PlannedItem<UndoItem>) {
        if self.settings.action == ChangeAction::GiveUp {
            stops::hold_instead(item, &self.overrides());
        }
    }

    fn ended_postponements(&self, item: &PlannedItem<UndoItem>) -> Vec<Postponement> {
        Vec::from_iter(
            item.facts
                .iter()
                .filter_map(|it| it.ended_postponement.clone()),
        )
    }

    /// The undo of a replay races the workers, so it must keep up with the replay.
    fn supports_concurrency(&self) -> bool {
        self.settings.method == UndoMethod::RemoveRow
    }

    fn affects_followers(&self, _: &PlannedItem<UndoItem>) -> bool {
        self.settings.method.touches_work_row()
    }

    fn rows_to_lock(&self, item: &PlannedItem<UndoItem>) -> Vec<Uuid> {
        let Some(facts) = &item.facts else {
            return Vec::new();
        };

        let mut rows = Vec::new();
        if facts.row_exists {
            rows.push(facts.recorded.row_id);
        }
        if facts.letter_exists {
            rows.extend(facts.recorded.dead_letter_id);
        }
        rows
    }

    async fn lock(
        &self,
        tx: &mut AuditedTx<'_>,
        batch: &mut ItemBatch<'_>,
        on_locked: OnLocked,
    ) -> Result<Locks> {
        let wait_for_lock = on_locked == OnLocked::Wait && batch.ids.len() == 1;
        // The undo of a promote has no work row to look up.
        let needs_lookup =
            on_locked == OnLocked::Wait && self.settings.method != UndoMethod::ReinsertRow;
        if !needs_lookup
            && let Some(locks) = self.lock_recorded(tx, batch.ids, wait_for_lock).await?
        {
            return Ok(locks);
        }

        // Rows that no longer exist need no lock.
        let located = find(tx, batch.ids, self.settings).await?;
        let items = || located.iter().filter_map(|item| item.facts.as_ref());
        let rows: Vec<_> = items()
            .filter(|item| item.row_exists)
            .map(|item| (item.table, &item.recorded))
            .collect();
        let dead_letter_ids: Vec<_> = items()
            .filter(|item| item.letter_exists)
            .filter_map(|item| item.recorded.dead_letter_id)
            .collect();

        let locked = lock(tx, &rows, &dead_letter_ids, wait_for_lock).await?;
        Ok(Locks::new(locked, located))
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<UndoItem>)],
    ) -> Result<Vec<ItemOutcome>> {
        let mut undone = BTreeSet::new();
        for table in WorkTable::ALL {
            let in_table: Vec<(i32, &UndoItem)> = items
                .iter()
                .filter_map(|(ordinal, item)| Some((*ordinal, item.facts.as_ref()?)))
                .filter(|(_, item)| item.table == table)
                .collect();
            if !in_table.is_empty() {
                undone.extend(self.undo_in_table(tx, table, &in_table).await?);
            }
        }

        let any_is_due = items
            .iter()
            .filter_map(|(_, item)| item.facts.as_ref())
            .any(|facts| facts.is_due);
        if matches!(
            self.settings.method,
            UndoMethod::RestoreDeadLetter | UndoMethod::RemoveEditedRow
        ) && self.settings.action != ChangeAction::Note
            && any_is_due
        {
            wakeups::wake_all(tx, wakeups::DEAD_LETTER_PAYLOAD).await?;
        }

        Ok(items
            .iter()
            .map(|(_, item)| self.build_outcome(item, &undone))
            .collect())
    }
}

/// Locks work rows and dead letters. Returns the ids that were locked in all their tables.
async fn lock(
    tx: &mut AuditedTx<'_>,
    rows: &[(WorkTable, &DoneItem)],
    dead_letter_ids: &[Uuid],
    wait_for_lock: bool,
) -> Result<BTreeSet<Uuid>> {
    let streams = rows.iter().map(|(table, done)| (*table, done.stream_id));
    stream_locks::lock_before_rows(tx, streams).await?;

    let mut locked = BTreeSet::new();
    let mut unavailable = BTreeSet::new();
    for table in WorkTable::ALL {
        let ids: Vec<Uuid> = rows
            .iter()
            .filter(|(row_table, _)| *row_table == table)
            .map(|(_, done)| done.row_id)
            .collect();
        let locked_in_table = work_rows::lock(tx, table, &ids, wait_for_lock).await?;
        unavailable.extend(ids.into_iter().filter(|id| !locked_in_table.contains(id)));
        locked.extend(locked_in_table);
    }

    if !dead_letter_ids.is_empty() {
        locked.extend(dead_letters::lock(tx, dead_letter_ids, wait_for_lock).await?);
    }

    Ok(locked.difference(&unavailable).copied().collect())
}
