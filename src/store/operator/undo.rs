//! Reads what an operation did, in order to undo it.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;
use sqlx::postgres::PgRow;
use sqlx::{FromRow, Row};
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::change::Actor;
use crate::domain::recorded::Recorded;
use crate::domain::replay::order::LaterRan;
use crate::domain::tables::{ItemTable, WorkTable};
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::writes::undo::{fetch_ordinals, items_query};

queries! {
    ITEMS = [include_str!("undo/items.sql")];
    LAST_CHANGE = [
        "SELECT last.id, last.is_older, last.job, last.partly_undone, (", include_str!("undo/unfinished.sql"), ") AS unfinished",
        "FROM (SELECT) AS one LEFT JOIN (", include_str!("undo/last_change.sql"),
        ") AS last ON true"
    ];
    EVENTS_ADDED = [include_str!("undo/events_added.sql")];
    REQUEUED_SINCE = [include_str!("undo/requeued_since.sql")];
    REWINDS = [include_str!("undo/rewinds.sql")];
    WITH_FOLLOWERS = [include_str!("undo/with_followers.sql")];
}

/// An item that an operation changed.
#[derive(Clone, Debug)]
pub struct DoneItem {
    pub ordinal: i32,
    pub source_table: Recorded<ItemTable>,
    /// The work table that the message is or was in.
    pub work_table: Option<WorkTable>,
    pub message_id: Uuid,
    /// The key of the work row. It differs from `message_id` after an edit, which creates a new
    /// message.
    pub row_id: Uuid,
    pub dead_letter_id: Option<Uuid>,
    pub stream_id: Option<Uuid>,
    /// Whether the service was asked to requeue the message.
    pub handed_over: bool,
    pub is_undone: bool,
    /// The operation that has requeued the message once more. Its row can look exactly the same.
    pub later_replay: Option<Uuid>,
    /// Whether the record has a before-image or an after-image.
    pub has_image: bool,
    /// Whether the record has the dead letter's state after the change.
    pub has_dead_letter_after_image: bool,
    /// Whether the decision also applied to older dead letters of the message.
    pub has_older: bool,
    /// The older dead letters that a replay has given up.
    pub superseded: Vec<Uuid>,
    /// Whether newer messages had run, if the operation has requeued the message.
    pub later_ran: Option<LaterRan>,
    /// The time for which the operation scheduled the row.
    pub scheduled_after: Option<Instant>,
    /// The recorded changes to other tables.
    pub side_effects: Option<Value>,
    /// The work row before the change, or `None` if the item is about a dead letter.
    pub row_before: Option<WorkRow>,
}

impl FromRow<'_, PgRow> for DoneItem {
    fn from_row(row: &PgRow) -> Result<Self, sqlx::Error> {
        let work_table: String = row.try_get("work_table")?;
        let work_table = if work_table == "broker" {
            "inbox"
        } else {
            &work_table
        };
        let later_ran: Option<&str> = row.try_get("later_ran")?;
        let is_row: bool = row.try_get("is_row")?;

        Ok(Self {
            ordinal: row.try_get("ordinal")?,
            source_table: row.try_get("item_table")?,
            work_table: WorkTable::ALL
                .into_iter()
                .find(|table| table.name() == work_table),
            message_id: row.try_get("message_id")?,
            row_id: row.try_get("row_id")?,
            dead_letter_id: row.try_get("dead_letter_id")?,
            stream_id: row.try_get("stream_id")?,
            handed_over: row.try_get("handed_over")?,
            is_undone: row.try_get("undone")?,
            later_replay: row.try_get("later_replay")?,
            has_image: row.try_get("has_image")?,
            has_dead_letter_after_image: row.try_get("has_left")?,
            has_older: row.try_get("has_older")?,
            superseded: row.try_get("superseded")?,
            later_ran: later_ran.and_then(LaterRan::from_recorded),
            scheduled_after: row.try_get("scheduled_after")?,
            side_effects: row.try_get("side_effects")?,
            row_before: if is_row {
                Some(WorkRow::from_row(row)?)
            } else {
                None
            },
        })
    }
}

/// Fetches the changes that `operation` made to `ids`, which are messages if `by_message` and dead
/// letters otherwise.
pub async fn fetch_done_items(
    tx: &mut ReadTx<'_>,
    operation: Uuid,
    ids: &[Uuid],
    by_message: bool,
) -> Result<Vec<DoneItem>> {
    let query = done_items_query(operation, ids, by_message);
    tx.fetch_all("read the operation's changes", query).await
}

pub async fn fetch_all_done_items(tx: &mut ReadTx<'_>, operation: Uuid) -> Result<Vec<DoneItem>> {
    let query = statement(ITEMS)
        .param("operation", operation)
        .param("ids", None::<Vec<Uuid>>)
        .param("by_message", false);
    tx.fetch_all("read the operation's changes", query).await
}

/// The query behind [`fetch_done_items`], for prefetching.
pub fn done_items_query(operation: Uuid, ids: &[Uuid], by_message: bool) -> Statement {
    statement(ITEMS)
        .param("operation", operation)
        .param("ids", ids)
        .param("by_message", by_message)
}

/// What `undo` finds when it is given no id.
#[derive(Debug, FromRow)]
pub struct LastChange {
    /// The last change that is neither an undo nor undone. It may not be undoable.
    pub id: Option<Uuid>,
    /// Whether the actor made a later change, for example one that was already undone.
    pub is_older: Option<bool>,
    /// The unattended runbook of which it is a step.
    pub job: Option<String>,
    /// The actor's last change, if an undo has left some of its items.
    pub partly_undone: Option<Uuid>,
    /// The actor's last operation that is still waiting or was interrupted.
    pub unfinished: Option<Uuid>,
}

/// Finds the last change that `actor` has made to the service with this session's role.
pub async fn find_last_change(
    tx: &mut ReadTx<'_>,
    actor: &Actor,
    includes_jobs: bool,
) -> Result<LastChange> {
    tx.capabilities().require_audit_log()?;
    let query = statement(LAST_CHANGE)
        .param("actor", actor.name.clone())
        .param("own_run", actor.parent_operation)
        .param("includes_jobs", includes_jobs)
        .param("service", tx.service());
    tx.fetch_one("find the last change", query).await
}

/// The query behind [`find_requeued_since`], for prefetching.
pub fn requeued_since_query(operation: Uuid, streams: &BTreeSet<Uuid>) -> Statement {
    statement(REQUEUED_SINCE)
        .param("operation", operation)
        .param("streams", Vec::from_iter(streams.iter().copied()))
}

/// Finds, for each of these streams, the latest operation that has requeued other messages since
/// `operation`.
pub async fn find_requeued_since(
    tx: &mut ReadTx<'_>,
    operation: Uuid,
    streams: &BTreeSet<Uuid>,
) -> Result<BTreeMap<Uuid, Uuid>> {
    if streams.is_empty() {
        return Ok(BTreeMap::new());
    }

    let query = requeued_since_query(operation, streams);
    let rows: Vec<(Uuid, Uuid)> = tx
        .fetch_all("look for later changes to the streams", query)
        .await?;
    Ok(rows.into_iter().collect())
}

/// Finds the items whose events the service added to the event store during recovery.
pub async fn find_items_with_added_events(
    tx: &mut ReadTx<'_>,
    operation: Uuid,
    item_ordinals: &[i32],
) -> Result<BTreeSet<i32>> {
    if item_ordinals.is_empty() || !tx.rules().follows_message {
        return Ok(BTreeSet::new());
    }

    let query = items_query(EVENTS_ADDED, operation, item_ordinals);
    fetch_ordinals(tx, "check for events that will remain", query).await
}

/// Finds the outbox items that have other messages waiting behind them.
pub async fn find_items_with_followers(
    tx: &mut ReadTx<'_>,
    operation: Uuid,
    item_ordinals: &[i32],
) -> Result<BTreeSet<i32>> {
    if item_ordinals.is_empty() {
        return Ok(BTreeSet::new());
    }

    let query = items_query(WITH_FOLLOWERS, operation, item_ordinals).in_index_order();
    fetch_ordinals(tx, "look for the messages behind them", query).await
}

/// Finds the items whose projections the service told to rewind during recovery.
pub async fn find_items_with_rewinds(
    tx: &mut ReadTx<'_>,
    operation: Uuid,
    item_ordinals: &[i32],
) -> Result<BTreeSet<i32>> {
    if item_ordinals.is_empty() || !tx.rules().follows_message {
        return Ok(BTreeSet::new());
    }

    let query = items_query(REWINDS, operation, item_ordinals);
    fetch_ordinals(tx, "look for projections that will rewind", query).await
}

/// Reads the id of the reverted operation from an undo's parameters.
pub fn undone_operation(parameters: &Value) -> Option<Uuid> {
    parameters["operation"].as_str()?.parse().ok()
}
