//! The way back of what an operation did, from its before-images. Bodies never leave the database.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use sqlx::FromRow;
use sqlx::types::Json;
use uuid::Uuid;

use super::compared::{self, Given};
use super::rows::{self, Columns, Images};
use super::schedules::{self, SCHEDULE, reset};
use super::{linked, replay};
use crate::domain::tables::WorkTable;
use crate::domain::tools::instant::Instant;
use crate::error::{Error, Result};
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::instant::image;
use crate::store::postgres::read::{ReadTx, Statement, statement};
use crate::store::service::{columns, dead_letters};

/// A statement about items of an operation.
pub(in crate::store) fn about(sql: &'static str, operation: Uuid, ordinals: &[i32]) -> Statement<'static> {
    statement(sql).bind(operation).bind(ordinals.to_vec())
}

#[derive(FromRow)]
struct Ordinal {
    ordinal: i32,
}

/// The items that a statement gives.
pub(in crate::store) async fn ordinals(
    tx: &mut ReadTx<'_>,
    doing: &str,
    look: Statement<'_>,
) -> Result<BTreeSet<i32>> {
    let found: Vec<Ordinal> = tx.rows(doing, look).await?;
    Ok(found.into_iter().map(|row| row.ordinal).collect())
}

/// What an item of the operation is about.
#[derive(FromRow)]
struct Touched {
    ordinal: i32,
    message_id: Uuid,
    /// The key of its work row: an edit made a new message.
    row_id: Uuid,
    dead_letter_id: Option<Uuid>,
    /// The service was asked to put it back, and there is no row.
    handed_over: bool,
    /// The row got a new time.
    renewed: bool,
    /// It is an inbox row that lacked its second half.
    stateless: bool,
    /// The dead letters that were given up with it.
    superseded: Vec<Uuid>,
}

async fn touched(tx: &mut ReadTx<'_>, operation: Uuid, ordinals: &[i32]) -> Result<Vec<Touched>> {
    tx.rows(
        "look at what the operation did",
        about(sql!("service/writes/undo/touched.sql"), operation, ordinals),
    )
    .await
}

/// The items whose dead letters are among these.
fn of_letters(items: &[Touched], letters: &BTreeSet<Uuid>) -> BTreeSet<i32> {
    let of = |item: &&Touched| item.dead_letter_id.is_some_and(|letter| letters.contains(&letter));
    items.iter().filter(of).map(|item| item.ordinal).collect()
}

/// Gives work rows the schedule, lease and count that they had before, or with `reset_attempts` a count of nothing. `items`:
/// each with its message. Gives the messages whose rows it did.
///
/// # Errors
/// Failed (1) where a row came out otherwise; what the database runs into.
pub async fn restore_rows(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    operation: Uuid,
    items: &[(i32, Uuid)],
    reset_attempts: bool,
) -> Result<BTreeSet<Uuid>> {
    let doing = "give the rows back what they had";
    let ordinals: Vec<i32> = items.iter().map(|(ordinal, _)| *ordinal).collect();
    let inbox = if table == WorkTable::Inbox { touched(tx, operation, &ordinals).await? } else { Vec::new() };
    let stateless: BTreeMap<i32, Uuid> =
        inbox.iter().filter(|item| item.stateless).map(|item| (item.ordinal, item.message_id)).collect();
    let columns = if reset_attempts { json!({"attempts": 0, "failures": 0}) } else { json!({}) };
    let restore = async |tx: &mut AuditedTx<'_>| {
        let renewed = inbox.iter().filter(|item| item.renewed).map(|item| (item.ordinal, json!({})));
        if renewed.clone().next().is_some() {
            schedules::renew_from(tx, &Images::recorded(operation, renewed)).await?;
        }
        let whole = ordinals.iter().filter(|ordinal| !stateless.contains_key(ordinal));
        let before = Images::recorded(operation, whole.map(|&ordinal| (ordinal, columns.clone())));
        before.give_work(tx, doing, table, &SCHEDULE).await
    };
    let given =
        |&(ordinal, message_id): &(i32, Uuid)| Given { ordinal, message_id, columns: columns.clone() };
    let given = items.iter().map(given).collect();
    let mut restored = compared::change_rows(tx, table, operation, given, restore).await?;
    if !stateless.is_empty() {
        let keys = stateless.into_values().collect();
        restored.extend(rows::remove(tx, doing, "wh_inbox_state", keys).await?);
    }
    Ok(restored)
}

#[derive(FromRow)]
struct Other {
    image: Json<Value>,
}

/// A promoted message to put back: the item's ordinal, the message, and its created_at or received_at.
pub type Promoted = (i32, Uuid, Instant);

/// Puts promoted rows back into `table`, and removes their dead letters; gives the messages that went in. The rest was
/// there already.
///
/// # Errors
/// Failed (1) where a row came out otherwise; bug (70) when a dead letter was not removed whose message went in: the whole
/// change is rolled back.
pub async fn put_back(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    operation: Uuid,
    items: &[Promoted],
    reset_attempts: bool,
) -> Result<BTreeSet<Uuid>> {
    let of_items: Vec<i32> = items.iter().map(|(ordinal, ..)| *ordinal).collect();
    let columns = Columns::Recorded(columns::of_images(tx, operation, &of_items).await?);
    let time = if table == WorkTable::Inbox { "received_at" } else { "created_at" };
    // Free of leases, and in the place that the plan found.
    let given = |at: Instant| {
        let mut given = reset(reset_attempts);
        given[time] = image(at);
        given
    };
    let went_in = Images::recorded(operation, items.iter().map(|&(ordinal, _, at)| (ordinal, given(at))))
        .put_in(tx, "put the messages back", table.wh_name(), &columns)
        .await?;
    let letters = touched(tx, operation, &of_items).await?;
    let letters = letters.iter().filter(|item| went_in.contains(&item.message_id));
    let letters: Vec<Uuid> = letters.filter_map(|item| item.dead_letter_id).collect();
    let removed = rows::remove(tx, "remove the dead letters", "wh_dead_letters", letters).await?;
    if removed.len() != went_in.len() {
        return Err(Error::bug("a message went in whose dead letter could not be removed"));
    }
    let others = about(sql!("service/writes/undo/others.sql"), operation, &of_items);
    let others = others.bind(went_in.iter().copied().collect::<Vec<_>>());
    let others: Vec<Other> = tx.rows("look at what the change settled", others).await?;
    linked::restore(tx, others.into_iter().map(|other| other.image.0).collect()).await?;
    let items = items.iter().filter(|(_, message, _)| went_in.contains(message));
    let items = items.map(|&(ordinal, message_id, at)| Given { ordinal, message_id, columns: given(at) });
    compared::check_rows(tx, table, operation, items.collect()).await?;
    Ok(went_in)
}

/// Takes rows out of `table` again that a replay, or with `edited` an edit put in, and leaves their dead letters, made
/// anew where `recreate` says so, whose messages come with it, as they were before. Gives the items that it did.
///
/// # Errors
/// Bug (70) when a row was taken out whose dead letter could not be restored: the whole change is rolled back.
pub async fn take_out(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    operation: Uuid,
    items: &[i32],
    (recreate, messages): (&[i32], &[Uuid]),
    edited: bool,
) -> Result<BTreeSet<i32>> {
    let touched = touched(tx, operation, items).await?;
    let mut made = BTreeSet::new();
    if !recreate.is_empty() {
        let others = linked::look(tx, messages).await?;
        let columns = Columns::Recorded(columns::of_images(tx, operation, recreate).await?);
        let letters = Images::recorded(operation, recreate.iter().map(|&ordinal| (ordinal, json!({}))))
            .put_in(tx, "make the dead letters anew", "wh_dead_letters", &columns)
            .await?;
        made = of_letters(&touched, &letters);
        linked::restore(tx, others).await?;
    }
    // The broker may have brought one again; then the row stays where it is.
    let kept = |item: &&Touched| !recreate.contains(&item.ordinal) || made.contains(&item.ordinal);
    let (withdrawn, put_in): (Vec<&Touched>, Vec<&Touched>) =
        touched.iter().filter(kept).partition(|item| item.handed_over);
    let keys = put_in.iter().map(|item| item.row_id).collect();
    let taken = rows::remove(tx, "take the rows out again", table.wh_name(), keys).await?;
    let taken = put_in.iter().filter(|item| taken.contains(&item.row_id));
    let taken: BTreeSet<i32> = taken.map(|item| item.ordinal).collect();
    if !made.is_subset(&taken) {
        return Err(Error::bug("a dead letter was made anew whose row could not be taken out"));
    }
    let items: Vec<i32> = taken.iter().copied().collect();
    let columns: &[&str] = if edited { &DECIDED } else { &REPLAYED };
    if restore_letters(tx, operation, &items, columns).await? != taken {
        return Err(Error::bug("a row was taken out whose dead letter could not be restored"));
    }
    let withdrawn: Vec<i32> = withdrawn.iter().map(|item| item.ordinal).collect();
    let withdrawn = restore_letters(tx, operation, &withdrawn, &DECIDED).await?;
    let taken: BTreeSet<i32> = taken.union(&withdrawn).copied().collect();
    let items: Vec<i32> = taken.iter().copied().collect();
    let of_taken = || touched.iter().filter(|item| taken.contains(&item.ordinal));
    let superseded: Vec<Uuid> = of_taken().flat_map(|item| item.superseded.iter().copied()).collect();
    if !superseded.is_empty() {
        dead_letters::lock(tx, &superseded, true).await?;
        Images::of(sql!("service/writes/undo/no_longer_superseded.sql"), |give| {
            give.bind(operation).bind(items.clone())
        })
        .give(tx, "restore the older dead letters", "wh_dead_letters", &DECIDED)
        .await?;
    }
    if table == WorkTable::Inbox && replay::counts_observations(tx) {
        replay::lock_observations(tx, &of_taken().map(|item| item.message_id).collect::<Vec<_>>()).await?;
        Images::of(sql!("service/writes/undo/unobserved.sql"), |give| {
            give.bind(operation).bind(items.clone())
        })
        .give(tx, "take back the observations", "wh_message_deduplication", &["observation_count"])
        .await?;
    }
    Ok(taken)
}

/// What a decision or a note changes of a dead letter.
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

/// What a replay changes of a dead letter.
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

/// Leaves dead letters as they were before something was decided or noted about them. Gives the items that it did.
///
/// # Errors
/// What the database runs into.
pub async fn restore_decisions(
    tx: &mut AuditedTx<'_>,
    operation: Uuid,
    items: &[i32],
) -> Result<BTreeSet<i32>> {
    restore_letters(tx, operation, items, &DECIDED).await
}

/// Gives dead letters these columns as they were before the operation, and looks whether they are as before then.
async fn restore_letters(
    tx: &mut AuditedTx<'_>,
    operation: Uuid,
    items: &[i32],
    columns: &[&str],
) -> Result<BTreeSet<i32>> {
    if items.is_empty() {
        return Ok(BTreeSet::new());
    }
    let letters = Images::recorded(operation, items.iter().map(|&ordinal| (ordinal, json!({}))))
        .give(tx, "restore the dead letters", "wh_dead_letters", columns)
        .await?;
    let restored = of_letters(&touched(tx, operation, items).await?, &letters);
    let as_before = restored.iter().map(|&ordinal| (ordinal, json!({}))).collect();
    compared::check_dead_letters(tx, operation, as_before).await?;
    Ok(restored)
}

/// Removes dead letters that an import brought. Gives the items that it did.
///
/// # Errors
/// What the database runs into.
pub async fn remove_imported(
    tx: &mut AuditedTx<'_>,
    operation: Uuid,
    items: &[i32],
) -> Result<BTreeSet<i32>> {
    let touched = touched(tx, operation, items).await?;
    let letters = touched.iter().filter_map(|item| item.dead_letter_id).collect();
    let removed = rows::remove(tx, "remove the dead letters", "wh_dead_letters", letters).await?;
    Ok(of_letters(&touched, &removed))
}
