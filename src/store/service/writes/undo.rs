//! Reverts an operation from its before-images. Bodies never leave the database.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use sqlx::FromRow;
use sqlx::types::Json;
use uuid::Uuid;

use super::progress::{self, Progress};
use super::result_check::{self, AssignedValues};
use super::rows::{self, Columns};
use super::schedules::{self, SCHEDULE, reset};
use super::{linked, replay};
use crate::base::instant::Instant;
use crate::domain::tables::WorkTable;
use crate::error::{Error, Result};
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::instant::image;
use crate::store::postgres::query::Query;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::dead_letters;
use crate::store::service::schema::columns;

queries! {
    TOUCHED = [include_str!("undo/touched.sql")];
    OTHERS = [include_str!("undo/others.sql")];
    FLAG_REWINDS = [include_str!("undo/flag_rewinds.sql")];
    NO_LONGER_SUPERSEDED = [include_str!("undo/no_longer_superseded.sql"), rows::UPDATE],
        tables: ["wh_dead_letters"];
    UNOBSERVED = [include_str!("undo/unobserved.sql"), rows::UPDATE],
        needs: ["wh_message_deduplication.observation_count"],
        tables: ["wh_message_deduplication"];
}

/// Binds an operation and the ordinals of its items.
pub(in crate::store) fn about(sql: Query, operation: Uuid, ordinals: &[i32]) -> Statement {
    statement(sql).bind(operation).bind(ordinals.to_vec())
}

#[derive(FromRow)]
struct Ordinal {
    ordinal: i32,
}

pub(in crate::store) async fn ordinals(
    tx: &mut ReadTx<'_>,
    doing: &str,
    look: Statement,
) -> Result<BTreeSet<i32>> {
    let found: Vec<Ordinal> = tx.rows(doing, look).await?;
    Ok(found.into_iter().map(|row| row.ordinal).collect())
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
    /// The service was asked to put the message back, so we inserted no row.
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

async fn touched(
    tx: &mut ReadTx<'_>,
    operation: Uuid,
    ordinals: &[i32],
) -> Result<Vec<TouchedRows>> {
    tx.rows(
        "read the operation's changes",
        about(TOUCHED, operation, ordinals),
    )
    .await
}

/// The ordinals of the items whose dead letters are in `letters`.
fn ordinals_of_letters(items: &[TouchedRows], letters: &BTreeSet<Uuid>) -> BTreeSet<i32> {
    let of = |item: &&TouchedRows| {
        item.dead_letter_id
            .is_some_and(|letter| letters.contains(&letter))
    };
    items.iter().filter(of).map(|item| item.ordinal).collect()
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
    let doing = "restore the rows";
    let ordinals: Vec<i32> = items.iter().map(|(ordinal, _)| *ordinal).collect();
    let inbox = if table == WorkTable::Inbox {
        touched(tx, operation, &ordinals).await?
    } else {
        Vec::new()
    };
    let stateless: BTreeMap<i32, Uuid> = inbox
        .iter()
        .filter(|item| item.stateless)
        .map(|item| (item.ordinal, item.message_id))
        .collect();
    let columns = if reset_attempts {
        json!({"attempts": 0, "failures": 0})
    } else {
        json!({})
    };
    let restore = async |tx: &mut AuditedTx<'_>| {
        let renewed = inbox
            .iter()
            .filter(|item| item.renewed)
            .map(|item| (item.ordinal, json!({})));
        if renewed.clone().next().is_some() {
            schedules::renew_from(tx, rows::recorded(operation, renewed)).await?;
        }

        let whole = ordinals
            .iter()
            .filter(|ordinal| !stateless.contains_key(ordinal));
        let before = rows::recorded(operation, whole.map(|&ordinal| (ordinal, columns.clone())));
        before.update_work(tx, doing, table, &SCHEDULE).await
    };

    let given = |&(ordinal, message_id): &(i32, Uuid)| AssignedValues {
        ordinal,
        message_id,
        columns: columns.clone(),
    };
    let given = items.iter().map(given).collect();
    let mut restored = result_check::change_rows(tx, table, operation, given, restore).await?;

    if !stateless.is_empty() {
        let keys = stateless.into_values().collect();
        restored.extend(rows::remove(tx, doing, "wh_inbox_state", keys).await?);
    }

    Ok(restored)
}

#[derive(FromRow)]
struct LinkedImage {
    image: Json<Value>,
}

/// A promoted message to put back: the item's ordinal, the message, and its created_at or
/// received_at.
pub type Promoted = (i32, Uuid, Instant);

/// Reinserts promoted rows, skipping those that exist, and deletes their dead letters. Returns the
/// inserted messages.
///
/// Fails (1) if a row differs from the plan. A dead letter that cannot be deleted is a bug (70),
/// and rolls back the whole change.
pub async fn put_back(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    operation: Uuid,
    items: &[Promoted],
    reset_attempts: bool,
) -> Result<BTreeSet<Uuid>> {
    let of_items: Vec<i32> = items.iter().map(|(ordinal, ..)| *ordinal).collect();
    let others = |messages: &BTreeSet<Uuid>| {
        about(OTHERS, operation, &of_items).bind(messages.iter().copied().collect::<Vec<_>>())
    };

    // Our record doesn't change here, so its reads share a trip.
    let all = items.iter().map(|(_, message, _)| *message).collect();
    tx.foresee(vec![
        columns::ask_of_images(operation, &of_items),
        about(TOUCHED, operation, &of_items),
        others(&all),
    ])
    .await;

    let columns = Columns::Recorded(columns::of_images(tx, operation, &of_items).await?);
    let time = if table == WorkTable::Inbox {
        "received_at"
    } else {
        "created_at"
    };

    // Rows return without a lease, at the position that the plan chose.
    let given = |at: Instant| {
        let mut given = reset(reset_attempts);
        given[time] = image(at);
        given
    };
    let inserted = rows::recorded_insert(
        tx.capabilities(),
        table.wh_name(),
        operation,
        items.iter().map(|&(ordinal, _, at)| (ordinal, given(at))),
    )
    .insert(tx, "requeue the messages", table.wh_name(), &columns)
    .await?;

    let mut letters = touched(tx, operation, &of_items).await?;
    letters.retain(|item| inserted.contains(&item.message_id));
    let removed = remove_letters(tx, &letters, table == WorkTable::Perspective).await?;
    if removed.len() != inserted.len() {
        return Err(Error::bug(
            "a message was requeued, but its dead letter could not be removed",
        ));
    }

    let others: Vec<LinkedImage> = tx
        .rows(
            "find the dead letters that the change settled",
            others(&inserted),
        )
        .await?;
    linked::restore(tx, others.into_iter().map(|other| other.image.0).collect()).await?;

    let items = items
        .iter()
        .filter(|(_, message, _)| inserted.contains(message));
    let items = items.map(|&(ordinal, message_id, at)| AssignedValues {
        ordinal,
        message_id,
        columns: given(at),
    });
    result_check::check_rows(tx, table, operation, items.collect()).await?;

    if table == WorkTable::Perspective && tx.capabilities().recovery().follows_message {
        let flag = statement(FLAG_REWINDS)
            .bind(inserted.iter().copied().collect::<Vec<_>>())
            .bind(tx.capabilities().orders_by_version());
        tx.enqueue("flag the projections that have to rewind", flag)
            .await?;
    }

    Ok(inserted)
}

/// Deletes the dead letters that these items inserted, and keeps the progress of their collective
/// events.
async fn remove_letters(
    tx: &mut AuditedTx<'_>,
    items: &[TouchedRows],
    may_be_collective: bool,
) -> Result<BTreeSet<Uuid>> {
    let letters: Vec<Uuid> = items
        .iter()
        .filter_map(|item| item.dead_letter_id)
        .collect();
    let mut progress = Progress::default();
    if may_be_collective {
        let events = progress::events_of_letters(tx, letters.clone()).await?;
        progress.read(tx, events.values().copied()).await?;
        for item in items {
            if let Some(event) = item.dead_letter_id.and_then(|letter| events.get(&letter)) {
                progress.unmark(*event, item.progress.as_ref().map(|saved| saved.as_slice()));
            }
        }
    }

    let removed = rows::remove(tx, "remove the dead letters", "wh_dead_letters", letters).await?;
    progress.write(tx).await?;
    Ok(removed)
}

/// Deletes the rows that a replay (or an edit, if `edited`) inserted, and restores their dead
/// letters. Returns the reverted items.
///
/// `recreate` lists the items whose dead letters must be reinserted. A dead letter
/// that cannot be restored is a bug (70), and rolls back the whole change.
pub async fn take_out(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    operation: Uuid,
    items: &[i32],
    recreate: &[i32],
    edited: bool,
) -> Result<BTreeSet<i32>> {
    let touched = touched(tx, operation, items).await?;
    let mut recreated = BTreeSet::new();
    if !recreate.is_empty() {
        let gone = touched
            .iter()
            .filter(|item| recreate.contains(&item.ordinal));
        let messages: Vec<Uuid> = gone.map(|item| item.message_id).collect();
        let others = linked::look(tx, &messages).await?;
        let columns = Columns::Recorded(columns::of_images(tx, operation, recreate).await?);
        let letters = rows::recorded_insert(
            tx.capabilities(),
            "wh_dead_letters",
            operation,
            recreate.iter().map(|&ordinal| (ordinal, json!({}))),
        )
        .insert(tx, "recreate the dead letters", "wh_dead_letters", &columns)
        .await?;
        recreated = ordinals_of_letters(&touched, &letters);

        linked::restore(tx, others).await?;
    }

    // If the broker has delivered the dead letter again, it cannot be recreated and the row stays.
    let kept = |item: &&TouchedRows| {
        !recreate.contains(&item.ordinal) || recreated.contains(&item.ordinal)
    };
    let (withdrawn, put_in): (Vec<&TouchedRows>, Vec<&TouchedRows>) = touched
        .iter()
        .filter(kept)
        .partition(|item| item.handed_over);
    let keys = put_in.iter().map(|item| item.row_id).collect();
    let taken = rows::remove(tx, "remove the requeued rows", table.wh_name(), keys).await?;
    let taken = put_in.iter().filter(|item| taken.contains(&item.row_id));
    let taken: BTreeSet<i32> = taken.map(|item| item.ordinal).collect();

    if !recreated.is_subset(&taken) {
        return Err(Error::bug(
            "a dead letter was recreated, but its row could not be removed",
        ));
    }

    let items: Vec<i32> = taken.iter().copied().collect();
    let columns: &[&str] = if edited { &DECIDED } else { &REPLAYED };
    if restore_letters(tx, operation, &items, columns).await? != taken {
        return Err(Error::bug(
            "a row was removed, but its dead letter could not be restored",
        ));
    }

    let withdrawn: Vec<i32> = withdrawn.iter().map(|item| item.ordinal).collect();
    let withdrawn = restore_letters(tx, operation, &withdrawn, &handed_over_columns()).await?;
    let taken: BTreeSet<i32> = taken.union(&withdrawn).copied().collect();
    let items: Vec<i32> = taken.iter().copied().collect();
    let of_taken = || touched.iter().filter(|item| taken.contains(&item.ordinal));
    let superseded: Vec<Uuid> = of_taken()
        .flat_map(|item| item.superseded.iter().copied())
        .collect();

    if !superseded.is_empty() {
        dead_letters::lock(tx, &superseded, true).await?;
        statement(NO_LONGER_SUPERSEDED)
            .bind(operation)
            .bind(items.clone())
            .update(
                tx,
                "restore the older dead letters",
                "wh_dead_letters",
                &DECIDED,
            )
            .await?;
    }

    if table == WorkTable::Inbox && replay::counts_observations(tx) {
        replay::lock_observations(
            tx,
            &of_taken().map(|item| item.message_id).collect::<Vec<_>>(),
        )
        .await?;

        statement(UNOBSERVED)
            .bind(operation)
            .bind(items.clone())
            .update(
                tx,
                "undo the observations",
                "wh_message_deduplication",
                &["observation_count"],
            )
            .await?;
    }

    Ok(taken)
}

/// The dead letter columns that a decision or note changes.
pub(super) const DECIDED: [&str; 8] = [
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
pub(super) const REPLAYED: [&str; 8] = [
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
    restore_letters(tx, operation, items, &DECIDED).await
}

/// The columns that change when a replay hands a dead letter to the service.
pub(super) fn handed_over_columns() -> Vec<&'static str> {
    [&DECIDED[..], &["stream_id"]].concat()
}

/// Restores `columns` of dead letters from their before-images, and verifies the result.
async fn restore_letters(
    tx: &mut AuditedTx<'_>,
    operation: Uuid,
    items: &[i32],
    columns: &[&str],
) -> Result<BTreeSet<i32>> {
    if items.is_empty() {
        return Ok(BTreeSet::new());
    }

    let letters = rows::recorded(operation, items.iter().map(|&ordinal| (ordinal, json!({}))))
        .update(tx, "restore the dead letters", "wh_dead_letters", columns)
        .await?;
    let restored = ordinals_of_letters(&touched(tx, operation, items).await?, &letters);
    let as_before = restored
        .iter()
        .map(|&ordinal| (ordinal, json!({})))
        .collect();
    result_check::check_dead_letters(tx, operation, as_before).await?;
    Ok(restored)
}

/// Deletes imported dead letters. Returns the reverted items.
pub async fn remove_imported(
    tx: &mut AuditedTx<'_>,
    operation: Uuid,
    items: &[i32],
) -> Result<BTreeSet<i32>> {
    let touched = touched(tx, operation, items).await?;
    let removed = remove_letters(tx, &touched, true).await?;
    Ok(ordinals_of_letters(&touched, &removed))
}
