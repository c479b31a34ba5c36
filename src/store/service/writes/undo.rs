//! Reverts an operation from its before-images. Bodies never leave the database.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use sqlx::FromRow;
use sqlx::types::Json;
use uuid::Uuid;

use super::progress::{self, CollectiveProgress};
use super::result_check::{self, AssignedValues};
use super::rows::{self, InsertColumns};
use super::schedules::{self, SCHEDULE_COLUMNS, cleared_lease_values};
use super::{linked, replay};
use crate::base::instant::Instant;
use crate::domain::tables::WorkTable;
use crate::error::{Error, Result};
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::instant::to_image_value;
use crate::store::postgres::query::Query;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::dead_letters;
use crate::store::service::schema::columns;

queries! {
    TOUCHED = [include_str!("undo/touched.sql")];
    SETTLED_BY_PROMOTION = [include_str!("undo/others.sql")];
    FLAG_REWINDS = [include_str!("undo/flag_rewinds.sql")];
    NO_LONGER_SUPERSEDED = [include_str!("undo/no_longer_superseded.sql"), rows::UPDATE],
        tables: ["wh_dead_letters"];
    OLDER = [include_str!("undo/older.sql"), "SELECT id FROM given"], needs: ["wh_dead_letters"];
    OLDER_RESTORED = [include_str!("undo/older.sql"), rows::UPDATE], tables: ["wh_dead_letters"];
    UNOBSERVED = [include_str!("undo/unobserved.sql"), rows::UPDATE],
        needs: ["wh_message_deduplication.observation_count"],
        tables: ["wh_message_deduplication"];
}

/// Binds an operation and the ordinals of its items.
pub(in crate::store) fn items_query(sql: Query, operation: Uuid, ordinals: &[i32]) -> Statement {
    statement(sql)
        .param("operation", operation)
        .param("ordinals", ordinals.to_vec())
}

#[derive(FromRow)]
struct OrdinalRow {
    ordinal: i32,
}

/// Runs `query` and collects its `ordinal` column.
pub(in crate::store) async fn fetch_ordinals(
    tx: &mut ReadTx<'_>,
    error_context: &str,
    query: Statement,
) -> Result<BTreeSet<i32>> {
    let rows: Vec<OrdinalRow> = tx.fetch_all(error_context, query).await?;
    Ok(rows.into_iter().map(|row| row.ordinal).collect())
}

/// The rows that an item changed.
#[derive(FromRow)]
struct TouchedRows {
    ordinal: i32,
    message_id: Uuid,
    /// The key of the work row. It differs from `message_id` after an edit, which creates a new
    /// message.
    row_id: Uuid,
    dead_letter_id: Option<Uuid>,
    /// The service was asked to requeue the message, so we inserted no row.
    handed_over: bool,
    /// The inbox row got a new `received_at`.
    renewed: bool,
    /// The inbox row had no state row.
    stateless: bool,
    /// The dead letters that were given up with it.
    superseded: Vec<Uuid>,
    /// The progress of its collective event before the change.
    progress: Option<Json<Vec<Value>>>,
}

async fn fetch_touched(
    tx: &mut ReadTx<'_>,
    operation: Uuid,
    ordinals: &[i32],
) -> Result<Vec<TouchedRows>> {
    let query = items_query(TOUCHED, operation, ordinals);
    tx.fetch_all("read the operation's changes", query).await
}

/// Pairs items with no overriding values, so that their before-images are used as they are.
fn without_overrides(
    ordinals: impl IntoIterator<Item = i32>,
) -> impl Iterator<Item = (i32, Value)> {
    ordinals.into_iter().map(|ordinal| (ordinal, json!({})))
}

/// The ordinals of the items whose dead letters are in `letters`.
fn ordinals_of_dead_letters(items: &[TouchedRows], letters: &BTreeSet<Uuid>) -> BTreeSet<i32> {
    items
        .iter()
        .filter(|item| {
            item.dead_letter_id
                .is_some_and(|letter| letters.contains(&letter))
        })
        .map(|item| item.ordinal)
        .collect()
}

/// Restores the schedule, lease and counters of work rows. `reset_attempts` zeroes the counters
/// instead.
///
/// `items` pairs ordinals with message ids. Returns the restored messages, and fails (1) if a row
/// differs from the plan.
pub async fn restore_rows(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    operation: Uuid,
    items: &[(i32, Uuid)],
    reset_attempts: bool,
) -> Result<BTreeSet<Uuid>> {
    let error_context = "restore the rows";
    let ordinals: Vec<i32> = items.iter().map(|(ordinal, _)| *ordinal).collect();
    let inbox = if table == WorkTable::Inbox {
        fetch_touched(tx, operation, &ordinals).await?
    } else {
        Vec::new()
    };
    let stateless: BTreeMap<i32, Uuid> = inbox
        .iter()
        .filter(|item| item.stateless)
        .map(|item| (item.ordinal, item.message_id))
        .collect();
    let renewed: Vec<i32> = inbox
        .iter()
        .filter(|item| item.renewed)
        .map(|item| item.ordinal)
        .collect();

    let overrides = if reset_attempts {
        json!({"attempts": 0, "failures": 0})
    } else {
        json!({})
    };
    let assigned = items
        .iter()
        .map(|&(ordinal, message_id)| AssignedValues {
            ordinal,
            message_id,
            columns: overrides.clone(),
        })
        .collect();
    let restore = async |tx: &mut AuditedTx<'_>| {
        if !renewed.is_empty() {
            let update = rows::update_from_images(operation, without_overrides(renewed));
            schedules::renew_from(tx, update).await?;
        }

        let stateful = ordinals
            .iter()
            .filter(|ordinal| !stateless.contains_key(ordinal))
            .map(|&ordinal| (ordinal, overrides.clone()));
        rows::update_from_images(operation, stateful)
            .update_work(tx, error_context, table, &SCHEDULE_COLUMNS)
            .await
    };
    let mut restored =
        result_check::change_and_verify(tx, table, operation, assigned, restore).await?;

    if !stateless.is_empty() {
        let keys = stateless.into_values().collect();
        restored.extend(rows::remove(tx, error_context, "wh_inbox_state", keys).await?);
    }

    Ok(restored)
}

#[derive(FromRow)]
struct LinkedImage {
    image: Json<Value>,
}

/// A promoted message to requeue: the item's ordinal, the message, and its created_at or
/// received_at.
pub type PromotedItem = (i32, Uuid, Instant);

/// Reinserts promoted rows, skipping those that exist, and deletes their dead letters. Returns the
/// inserted messages.
///
/// Fails (1) if a row differs from the plan. A dead letter that cannot be deleted is a bug (70),
/// and rolls back the whole change.
pub async fn requeue_promoted(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    operation: Uuid,
    items: &[PromotedItem],
    reset_attempts: bool,
) -> Result<BTreeSet<Uuid>> {
    let ordinals: Vec<i32> = items.iter().map(|(ordinal, ..)| *ordinal).collect();

    // The audit log doesn't change here, so its reads can share a round trip.
    let messages = items.iter().map(|(_, message, _)| *message).collect();
    tx.prefetch(
        "read the saved rows",
        vec![
            columns::image_columns_query(operation, &ordinals),
            items_query(TOUCHED, operation, &ordinals),
            settled_letters_query(operation, &ordinals, &messages),
        ],
    )
    .await;

    let columns =
        InsertColumns::Recorded(columns::fetch_image_columns(tx, operation, &ordinals).await?);
    let overrides = items.iter().map(|&(ordinal, _, placed_at)| {
        (ordinal, requeued_values(table, placed_at, reset_attempts))
    });
    let inserted =
        rows::insert_from_images(tx.capabilities(), table.wh_name(), operation, overrides)
            .insert(tx, "requeue the messages", table.wh_name(), &columns)
            .await?;

    let mut letters = fetch_touched(tx, operation, &ordinals).await?;
    letters.retain(|item| inserted.contains(&item.message_id));
    let may_be_collective = table == WorkTable::Perspective;
    let removed = remove_dead_letters(tx, &letters, may_be_collective).await?;
    if removed.len() != inserted.len() {
        return Err(Error::bug(
            "a message was requeued, but its dead letter could not be removed",
        ));
    }

    let query = settled_letters_query(operation, &ordinals, &inserted);
    let settled: Vec<LinkedImage> = tx
        .fetch_all("find the dead letters that the change settled", query)
        .await?;
    linked::restore(tx, settled.into_iter().map(|row| row.image.0).collect()).await?;

    let assigned = items
        .iter()
        .filter(|(_, message, _)| inserted.contains(message))
        .map(|&(ordinal, message_id, placed_at)| AssignedValues {
            ordinal,
            message_id,
            columns: requeued_values(table, placed_at, reset_attempts),
        })
        .collect();
    result_check::check_rows(tx, table, operation, assigned).await?;

    if table == WorkTable::Perspective && tx.rules().follows_message {
        flag_rewinds(tx, &inserted).await?;
    }
    Ok(inserted)
}

/// The query for the older dead letters of `messages` that their promotion settled.
fn settled_letters_query(
    operation: Uuid,
    ordinals: &[i32],
    messages: &BTreeSet<Uuid>,
) -> Statement {
    items_query(SETTLED_BY_PROMOTION, operation, ordinals)
        .param("messages", messages.iter().copied().collect::<Vec<_>>())
}

/// Builds the values of a requeued row: no lease, and the position that the plan chose.
fn requeued_values(table: WorkTable, placed_at: Instant, reset_attempts: bool) -> Value {
    let time_column = if table == WorkTable::Inbox {
        "received_at"
    } else {
        "created_at"
    };
    let mut values = cleared_lease_values(reset_attempts);
    values[time_column] = to_image_value(placed_at);
    values
}

async fn flag_rewinds(tx: &mut AuditedTx<'_>, requeued: &BTreeSet<Uuid>) -> Result<()> {
    let flag = statement(FLAG_REWINDS).param("items", requeued.iter().copied().collect::<Vec<_>>());
    tx.enqueue("flag the projections that have to rewind", flag)
        .await
}

/// Deletes the dead letters that these items inserted, and keeps the progress of their collective
/// events.
async fn remove_dead_letters(
    tx: &mut AuditedTx<'_>,
    items: &[TouchedRows],
    may_be_collective: bool,
) -> Result<BTreeSet<Uuid>> {
    let letters: Vec<Uuid> = items
        .iter()
        .filter_map(|item| item.dead_letter_id)
        .collect();
    let mut progress = CollectiveProgress::default();
    if may_be_collective {
        let events = progress::fetch_events_by_dead_letter(tx, letters.clone()).await?;
        progress.read(tx, events.values().copied()).await?;
        for item in items {
            if let Some(event) = item.dead_letter_id.and_then(|letter| events.get(&letter)) {
                progress.clear_abandoned_marks(
                    *event,
                    item.progress.as_ref().map(|saved| saved.as_slice()),
                );
            }
        }
    }

    let removed = rows::remove(tx, "remove the dead letters", "wh_dead_letters", letters).await?;
    progress.write(tx).await?;
    Ok(removed)
}

/// Deletes the rows that a replay (or an edit, if `is_edit`) inserted, and restores their dead
/// letters. Returns the reverted items.
///
/// `recreate` lists the items whose dead letters must be reinserted. A dead letter that cannot be
/// restored is a bug (70), and rolls back the whole change.
pub async fn revert_replay(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    operation: Uuid,
    items: &[i32],
    recreate: &[i32],
    is_edit: bool,
) -> Result<BTreeSet<i32>> {
    let touched = fetch_touched(tx, operation, items).await?;
    let recreated = recreate_dead_letters(tx, operation, &touched, recreate).await?;

    // If the broker has delivered the dead letter again, it cannot be recreated and the row stays.
    let (handed_over, inserted): (Vec<&TouchedRows>, Vec<&TouchedRows>) = touched
        .iter()
        .filter(|item| !recreate.contains(&item.ordinal) || recreated.contains(&item.ordinal))
        .partition(|item| item.handed_over);

    let removed = remove_requeued_rows(tx, table, &inserted).await?;
    if !recreated.is_subset(&removed) {
        return Err(Error::bug(
            "a dead letter was recreated, but its row could not be removed",
        ));
    }

    let ordinals: Vec<i32> = removed.iter().copied().collect();
    let columns: &[&str] = if is_edit {
        &DECISION_COLUMNS
    } else {
        &REPLAY_COLUMNS
    };
    if restore_dead_letters(tx, operation, &ordinals, columns).await? != removed {
        return Err(Error::bug(
            "a row was removed, but its dead letter could not be restored",
        ));
    }

    let ordinals: Vec<i32> = handed_over.iter().map(|item| item.ordinal).collect();
    let withdrawn = restore_dead_letters(tx, operation, &ordinals, &handed_over_columns()).await?;

    let reverted: BTreeSet<i32> = removed.union(&withdrawn).copied().collect();
    restore_superseded(tx, operation, &touched, &reverted).await?;
    if table == WorkTable::Inbox && replay::counts_observations(tx) {
        restore_observations(tx, operation, &touched, &reverted).await?;
    }
    Ok(reverted)
}

/// Reinserts the dead letters of the items `ordinals`, and returns the items for which that worked.
async fn recreate_dead_letters(
    tx: &mut AuditedTx<'_>,
    operation: Uuid,
    touched: &[TouchedRows],
    ordinals: &[i32],
) -> Result<BTreeSet<i32>> {
    if ordinals.is_empty() {
        return Ok(BTreeSet::new());
    }

    let messages: Vec<Uuid> = touched
        .iter()
        .filter(|item| ordinals.contains(&item.ordinal))
        .map(|item| item.message_id)
        .collect();
    let linked_images = linked::snapshot(tx, &messages).await?;

    let columns =
        InsertColumns::Recorded(columns::fetch_image_columns(tx, operation, ordinals).await?);
    let items = without_overrides(ordinals.iter().copied());
    let letters = rows::insert_from_images(tx.capabilities(), "wh_dead_letters", operation, items)
        .insert(tx, "recreate the dead letters", "wh_dead_letters", &columns)
        .await?;

    linked::restore(tx, linked_images).await?;
    Ok(ordinals_of_dead_letters(touched, &letters))
}

/// Deletes the work rows of `items`, and returns the items whose rows existed.
async fn remove_requeued_rows(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    items: &[&TouchedRows],
) -> Result<BTreeSet<i32>> {
    let keys = items.iter().map(|item| item.row_id).collect();
    let removed = rows::remove(tx, "remove the requeued rows", table.wh_name(), keys).await?;
    Ok(items
        .iter()
        .filter(|item| removed.contains(&item.row_id))
        .map(|item| item.ordinal)
        .collect())
}

/// Restores the older dead letters that the `reverted` items gave up.
async fn restore_superseded(
    tx: &mut AuditedTx<'_>,
    operation: Uuid,
    touched: &[TouchedRows],
    reverted: &BTreeSet<i32>,
) -> Result<()> {
    let superseded: Vec<Uuid> = touched
        .iter()
        .filter(|item| reverted.contains(&item.ordinal))
        .flat_map(|item| item.superseded.iter().copied())
        .collect();
    if superseded.is_empty() {
        return Ok(());
    }

    let wait = true;
    dead_letters::lock(tx, &superseded, wait).await?;

    let error_context = "restore the older dead letters";
    let ordinals: Vec<i32> = reverted.iter().copied().collect();
    items_query(NO_LONGER_SUPERSEDED, operation, &ordinals)
        .update(tx, error_context, "wh_dead_letters", &DECISION_COLUMNS)
        .await?;
    Ok(())
}

/// Restores the observation counts of the messages of the `reverted` items.
async fn restore_observations(
    tx: &mut AuditedTx<'_>,
    operation: Uuid,
    touched: &[TouchedRows],
    reverted: &BTreeSet<i32>,
) -> Result<()> {
    let messages: Vec<Uuid> = touched
        .iter()
        .filter(|item| reverted.contains(&item.ordinal))
        .map(|item| item.message_id)
        .collect();
    replay::lock_observations(tx, &messages).await?;

    let error_context = "undo the observations";
    let ordinals: Vec<i32> = reverted.iter().copied().collect();
    items_query(UNOBSERVED, operation, &ordinals)
        .update(
            tx,
            error_context,
            "wh_message_deduplication",
            &["observation_count"],
        )
        .await?;
    Ok(())
}

/// The dead letter columns that a decision or note changes.
pub(super) const DECISION_COLUMNS: [&str; 9] = [
    "held_by_operator",
    "recovery_status",
    "recovery_attempts",
    "recovered_at",
    "next_recovery_at",
    "operator_disposition",
    "operator_actor",
    "operator_notes",
    "retried_on_generations",
];

/// The dead letter columns that a replay changes.
pub(super) const REPLAY_COLUMNS: [&str; 9] = [
    "held_by_operator",
    "recovery_status",
    "recovery_attempts",
    "recovered_at",
    "last_recovery_at",
    "next_recovery_at",
    "retried_on_generations",
    "envelope",
    "metadata",
];

/// Reverts decisions and notes on dead letters. Returns the reverted items.
pub async fn restore_decisions(
    tx: &mut AuditedTx<'_>,
    operation: Uuid,
    items: &[i32],
) -> Result<BTreeSet<i32>> {
    restore_dead_letters(tx, operation, items, &DECISION_COLUMNS).await
}

/// Restores the older dead letters that the decisions of these items have covered.
pub async fn restore_older(tx: &mut AuditedTx<'_>, operation: Uuid, items: &[i32]) -> Result<()> {
    if !items.is_empty() {
        let error_context = "restore the older dead letters";
        let covered = items_query(OLDER, operation, items);
        let covered: Vec<Uuid> = tx.fetch_ids(error_context, covered).await?;
        let wait = true;
        dead_letters::lock(tx, &covered, wait).await?;

        items_query(OLDER_RESTORED, operation, items)
            .update(tx, error_context, "wh_dead_letters", &DECISION_COLUMNS)
            .await?;
    }
    Ok(())
}

/// The columns that change when a replay hands a dead letter to the service.
pub(super) fn handed_over_columns() -> Vec<&'static str> {
    [&DECISION_COLUMNS[..], &["stream_id"]].concat()
}

/// Restores `columns` of dead letters from their before-images, and verifies the result.
async fn restore_dead_letters(
    tx: &mut AuditedTx<'_>,
    operation: Uuid,
    items: &[i32],
    columns: &[&str],
) -> Result<BTreeSet<i32>> {
    if items.is_empty() {
        return Ok(BTreeSet::new());
    }

    let letters = rows::update_from_images(operation, without_overrides(items.iter().copied()))
        .update(tx, "restore the dead letters", "wh_dead_letters", columns)
        .await?;
    let restored = ordinals_of_dead_letters(&fetch_touched(tx, operation, items).await?, &letters);

    let as_before = without_overrides(restored.iter().copied()).collect();
    if columns.contains(&"operator_notes") {
        result_check::check_dead_letters(tx, operation, as_before).await?;
    } else {
        result_check::check_apart_from_decisions(tx, operation, as_before).await?;
    }
    Ok(restored)
}

/// Deletes imported dead letters. Returns the reverted items.
pub async fn remove_imported(
    tx: &mut AuditedTx<'_>,
    operation: Uuid,
    items: &[i32],
) -> Result<BTreeSet<i32>> {
    let touched = fetch_touched(tx, operation, items).await?;
    let may_be_collective = true;
    let removed = remove_dead_letters(tx, &touched, may_be_collective).await?;
    Ok(ordinals_of_dead_letters(&touched, &removed))
}
