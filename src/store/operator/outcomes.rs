//! Follows up on an operation: whether the messages that it released have run, are waiting or died
//! again.
//!
//! This relies on our own items, because the service deletes recovered dead letters after some days
//! (facts §6.11).

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use sqlx::FromRow;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::incarnation::NEVER_RAN;
use crate::domain::outcome::{Evidence, Fate, OutcomeEvidence};
use crate::domain::status::RecoveryStatus;
use crate::error::{ExitStatus, Result};
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::dead_letters::ERROR_TEXT;
use crate::store::service::health::invariants::RECEPTORS;
use crate::store::service::service_settings;

queries! {
    ITEMS = [include_str!("outcomes/items.sql")], needs: ["wh_dead_letters"];
    OUTBOX = [include_str!("outcomes/outbox.sql")];
    INBOX = [include_str!("outcomes/inbox.sql")];
    PERSPECTIVE = [include_str!("outcomes/perspective.sql")];

    // The message types that have a handler.
    HANDLED = ["SELECT DISTINCT a.message_type AS text FROM wh_message_associations AS a"],
        needs: ["wh_message_associations"];
}

/// One item, and what became of its message.
#[derive(Clone, Debug)]
pub struct ItemFate {
    pub ordinal: i32,
    pub message_id: Uuid,
    pub fate: Fate,
    pub evidence: Option<Evidence>,
    /// The message's newest dead letter since the operation.
    pub dead_letter_id: Option<Uuid>,
    /// The number of its dead letters since the operation.
    pub incarnations: i64,
    /// The start of the error of the newest dead letter, or of the waiting row.
    pub error: Option<String>,
}

#[derive(FromRow)]
struct Item {
    ordinal: i32,
    source_table: Option<String>,
    message_id: Uuid,
    message_type: Option<String>,
    action: String,
    started_at: Instant,
    /// The attempt count when the message was released.
    attempts: i32,
    dead_letter_id: Option<Uuid>,
    open: bool,
    /// Maintenance marked the dead letter as recovered without running it (facts §1.17).
    never_ran: bool,
    /// The service was asked to put it back.
    handed_over: bool,
    recovery_status: Option<i32>,
    incarnations: i64,
    error: Option<String>,
}

impl Item {
    fn is_of_inbox(&self) -> bool {
        matches!(self.source_table.as_deref(), Some("inbox" | "broker"))
    }
}

/// What the work table and related tables show about an item's message.
#[derive(FromRow)]
struct Row {
    ordinal: i32,
    waits: bool,
    is_there: bool,
    failed: Option<bool>,
    attempts: Option<i32>,
    error: Option<String>,
    evident: bool,
}

#[derive(FromRow)]
struct HandledType {
    text: String,
}

/// The fates of an operation's done items in order, optionally only those below ordinal `below`.
pub async fn of_operation(
    tx: &mut ReadTx<'_>,
    operation: Uuid,
    below: Option<i32>,
) -> Result<Vec<ItemFate>> {
    tx.capabilities().require_dead_letters()?;
    let doing = "read the item outcomes";
    let find = statement(ITEMS)
        .bind(operation)
        .bind(below)
        .bind(ERROR_TEXT);
    let items: Vec<Item> = tx.rows(doing, find).await?;
    let mut rows: BTreeMap<i32, Row> = BTreeMap::new();

    for sql in [OUTBOX, INBOX, PERSPECTIVE] {
        let of_table: Vec<Row> = tx
            .rows(
                doing,
                statement(sql).bind(operation).bind(below).bind(ERROR_TEXT),
            )
            .await?;
        rows.extend(of_table.into_iter().map(|row| (row.ordinal, row)));
    }

    // A message that left no trace in its table may have left one elsewhere.
    let gone = |item: &&Item| {
        rows.get(&item.ordinal)
            .is_none_or(|row| !row.is_there && !row.evident)
    };
    let gone: Vec<&Item> = items.iter().filter(gone).collect();
    let handled = receptors(tx, &gone).await?;
    let deletions = deletions(tx, &gone).await?;
    let linked = tx.capabilities().recovery().follows_message;

    Ok(items
        .into_iter()
        .map(|item| {
            let row = rows.remove(&item.ordinal);
            // If messages stay linked to their dead letters, the status shows whether the service
            // finished with them.
            let linked_status = item
                .recovery_status
                .filter(|_| linked)
                .map(RecoveryStatus::from_i32);
            item_fate(item, row, linked_status, &handled, &deletions)
        })
        .collect())
}

fn item_fate(
    item: Item,
    row: Option<Row>,
    linked_status: Option<RecoveryStatus>,
    handled: &BTreeSet<Uuid>,
    deletions: &Deletions,
) -> ItemFate {
    // A recovery that links the message stores an outbox event before it is sent, so the event
    // proves nothing.
    let by_recovery = linked_status.is_some() && item.source_table.as_deref() == Some("outbox");
    let evident = row.as_ref().is_some_and(|row| row.evident) && !by_recovery;
    let recovering = linked_status == Some(RecoveryStatus::RECOVERING);
    let trace = match item.source_table.as_deref() {
        Some("perspective") => Evidence::Cursor,
        _ => Evidence::Event,
    };
    let by_receptor = || {
        handled
            .contains(&item.message_id)
            .then_some(Evidence::Receptor)
    };

    let asked = match linked_status.filter(|_| item.handed_over) {
        _ if item.never_ran => Some(false),
        Some(RecoveryStatus::PENDING) => Some(true),
        Some(RecoveryStatus::HELD | RecoveryStatus::GIVEN_UP) => Some(false),
        _ => None,
    };

    let seen = OutcomeEvidence {
        asked,
        dead: item.dead_letter_id.is_some() && (item.open || item.never_ran) && !recovering,
        is_there: row.as_ref().is_some_and(|row| row.is_there),
        waits: row.as_ref().is_some_and(|row| row.waits),
        // A replay clears the failed bit. Other verbs leave it, so it counts only if the row was
        // claimed since.
        failed: row.as_ref().is_some_and(|row| {
            let claimed = row
                .attempts
                .is_some_and(|attempts| attempts > item.attempts);
            row.failed == Some(true) && (item.action == "replay" || claimed)
        }),
        evidence: evident.then_some(trace).or_else(by_receptor),
        settled: linked_status == Some(RecoveryStatus::RECOVERED),
        may_be_deleted: recovering || deletions.may_have_taken(&item),
    };
    let (fate, evidence) = seen.fate();

    ItemFate {
        ordinal: item.ordinal,
        message_id: item.message_id,
        fate,
        evidence,
        dead_letter_id: item.dead_letter_id,
        incarnations: item.incarnations,
        error: item
            .error
            .or(row.and_then(|row| row.error))
            .or_else(|| item.never_ran.then(|| NEVER_RAN.to_owned())),
    }
}

/// The messages among `gone` that a receptor has handled since the operation began.
async fn receptors(tx: &mut ReadTx<'_>, gone: &[&Item]) -> Result<BTreeSet<Uuid>> {
    let (Some(since), true) = (
        gone.iter().map(|item| item.started_at).min(),
        tx.capabilities()
            .column("wh_receptor_processing", "event_id"),
    ) else {
        return Ok(BTreeSet::new());
    };

    let ids: Vec<Uuid> = gone.iter().map(|item| item.message_id).collect();
    let find = statement(RECEPTORS).bind(ids).bind(since);
    tx.ids("check what receptors have handled", find).await
}

/// The rules by which the service deletes unhandled messages (facts §6.11).
struct Deletions {
    /// The message types that have a handler, or `None` if unknown.
    handled: Option<BTreeSet<String>>,
    /// Messages put back before this time are past the inbox retention.
    before: Instant,
}

impl Deletions {
    fn may_have_taken(&self, item: &Item) -> bool {
        let handled = |of: &String| {
            self.handled
                .as_ref()
                .is_none_or(|handled| handled.contains(of))
        };

        item.is_of_inbox()
            && (item.started_at < self.before
                || item.message_type.as_ref().is_none_or(|of| !handled(of)))
    }
}

async fn deletions(tx: &mut ReadTx<'_>, gone: &[&Item]) -> Result<Deletions> {
    let mut handled = None;
    if gone.iter().any(|item| item.is_of_inbox())
        && tx.capabilities().table("wh_message_associations")
    {
        let find = statement(HANDLED);
        let found: Vec<HandledType> = tx.rows("check which messages were handled", find).await?;
        // An empty registry says nothing about any type.
        handled = (!found.is_empty()).then(|| found.into_iter().map(|row| row.text).collect());
    }

    // If the retention is unknown, any message may have been deleted.
    let retention = match service_settings::stuck_inbox_retention(tx).await {
        Err(error) if error.status() == ExitStatus::Config => Duration::ZERO,
        retention => retention?,
    };

    Ok(Deletions {
        handled,
        before: tx.now().saturating_sub(retention),
    })
}
