//! Follows up on an operation: whether the messages that it released have run, are waiting or have
//! failed again.
//!
//! This relies on our own items, because the service deletes recovered dead letters after some days
//! (facts §6.11).

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use sqlx::FromRow;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::incarnation::NEVER_RAN;
use crate::domain::outcome::{FateEvidence, MessageFate, OutcomeEvidence};
use crate::domain::status::RecoveryStatus;
use crate::error::{ExitStatus, Result};
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::dead_letters::ERROR_TEXT_LENGTH;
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
    pub fate: MessageFate,
    pub evidence: Option<FateEvidence>,
    /// The message's newest dead letter since the operation.
    pub dead_letter_id: Option<Uuid>,
    /// The number of its dead letters since the operation.
    pub incarnations: i64,
    /// The start of the error of the newest dead letter, or of the waiting row.
    pub error: Option<String>,
}

#[derive(FromRow)]
struct ReleasedItem {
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
    /// The service was asked to requeue it.
    handed_over: bool,
    recovery_status: Option<i32>,
    incarnations: i64,
    error: Option<String>,
}

impl ReleasedItem {
    fn is_in_inbox(&self) -> bool {
        matches!(self.source_table.as_deref(), Some("inbox" | "broker"))
    }
}

/// What the work table and related tables show about an item's message.
#[derive(FromRow)]
struct WorkRowTrace {
    ordinal: i32,
    waits: bool,
    is_there: bool,
    failed: Option<bool>,
    attempts: Option<i32>,
    error: Option<String>,
    evident: bool,
}

impl WorkRowTrace {
    /// Whether the message has failed since `item` released it. A replay clears the failed bit.
    /// Other verbs leave it, so it counts only if the row was claimed since.
    fn has_failed_since(&self, item: &ReleasedItem) -> bool {
        let was_claimed = self
            .attempts
            .is_some_and(|attempts| attempts > item.attempts);
        self.failed == Some(true) && (item.action == "replay" || was_claimed)
    }
}

#[derive(FromRow)]
struct HandledType {
    text: String,
}

/// The fates of an operation's done items in order, optionally only those below ordinal `below`.
pub async fn item_fates(
    tx: &mut ReadTx<'_>,
    operation: Uuid,
    below: Option<i32>,
) -> Result<Vec<ItemFate>> {
    const DOING: &str = "read the item outcomes";

    tx.capabilities().require_dead_letters()?;

    let query = |sql| {
        statement(sql)
            .bind(operation)
            .bind(below)
            .bind(ERROR_TEXT_LENGTH)
    };
    let items: Vec<ReleasedItem> = tx.rows(DOING, query(ITEMS)).await?;
    let mut rows: BTreeMap<i32, WorkRowTrace> = BTreeMap::new();
    for sql in [OUTBOX, INBOX, PERSPECTIVE] {
        let table_rows: Vec<WorkRowTrace> = tx.rows(DOING, query(sql)).await?;
        rows.extend(table_rows.into_iter().map(|row| (row.ordinal, row)));
    }

    // A message that left no trace in its table may have left one elsewhere.
    let gone: Vec<&ReleasedItem> = items
        .iter()
        .filter(|item| {
            rows.get(&item.ordinal)
                .is_none_or(|row| !row.is_there && !row.evident)
        })
        .collect();
    let handled = handled_by_receptors(tx, &gone).await?;
    let deletions = deletion_rules(tx, &gone).await?;

    // If messages stay linked to their dead letters, the status shows whether the service finished
    // with them.
    let is_linked = tx.capabilities().recovery().follows_message;
    let mut fates = Vec::with_capacity(items.len());
    for item in items {
        let row = rows.remove(&item.ordinal);
        let linked_status = if is_linked {
            item.recovery_status.map(RecoveryStatus::from_i32)
        } else {
            None
        };
        fates.push(item_fate(item, row, linked_status, &handled, &deletions));
    }
    Ok(fates)
}

fn item_fate(
    item: ReleasedItem,
    row: Option<WorkRowTrace>,
    linked_status: Option<RecoveryStatus>,
    handled: &BTreeSet<Uuid>,
    deletions: &DeletionRules,
) -> ItemFate {
    // A recovery that links the message stores an outbox event before it is sent, so the event
    // proves nothing.
    let by_recovery = linked_status.is_some() && item.source_table.as_deref() == Some("outbox");
    let evidence = if row.as_ref().is_some_and(|row| row.evident) && !by_recovery {
        match item.source_table.as_deref() {
            Some("perspective") => Some(FateEvidence::Cursor),
            _ => Some(FateEvidence::Event),
        }
    } else if handled.contains(&item.message_id) {
        Some(FateEvidence::Receptor)
    } else {
        None
    };

    let asked = match linked_status {
        _ if item.never_ran => Some(false),
        _ if !item.handed_over => None,
        Some(RecoveryStatus::PENDING) => Some(true),
        Some(RecoveryStatus::HELD | RecoveryStatus::GIVEN_UP) => Some(false),
        _ => None,
    };
    let recovering = linked_status == Some(RecoveryStatus::RECOVERING);
    let observed = OutcomeEvidence {
        requested_recovery: asked,
        dead: item.dead_letter_id.is_some() && (item.open || item.never_ran) && !recovering,
        has_work_row: row.as_ref().is_some_and(|row| row.is_there),
        waits: row.as_ref().is_some_and(|row| row.waits),
        failed: row.as_ref().is_some_and(|row| row.has_failed_since(&item)),
        evidence,
        settled: linked_status == Some(RecoveryStatus::RECOVERED),
        may_be_deleted: recovering || deletions.may_have_deleted(&item),
    };
    let (fate, evidence) = observed.fate();

    let mut error = item.error.or(row.and_then(|row| row.error));
    if error.is_none() && item.never_ran {
        error = Some(NEVER_RAN.to_owned());
    }

    ItemFate {
        ordinal: item.ordinal,
        message_id: item.message_id,
        fate,
        evidence,
        dead_letter_id: item.dead_letter_id,
        incarnations: item.incarnations,
        error,
    }
}

/// The messages among `gone` that a receptor has handled since the operation began.
async fn handled_by_receptors(
    tx: &mut ReadTx<'_>,
    gone: &[&ReleasedItem],
) -> Result<BTreeSet<Uuid>> {
    if !tx
        .capabilities()
        .column("wh_receptor_processing", "event_id")
    {
        return Ok(BTreeSet::new());
    }
    let Some(since) = gone.iter().map(|item| item.started_at).min() else {
        return Ok(BTreeSet::new());
    };

    let ids: Vec<Uuid> = gone.iter().map(|item| item.message_id).collect();
    let find = statement(RECEPTORS).bind(ids).bind(since);
    tx.ids("check what receptors have handled", find).await
}

/// The rules by which the service deletes unhandled messages (facts §6.11).
struct DeletionRules {
    /// The message types that have a handler, or `None` if unknown.
    handled: Option<BTreeSet<String>>,
    /// Messages requeued before this time are past the inbox retention.
    before: Instant,
}

impl DeletionRules {
    fn may_have_deleted(&self, item: &ReleasedItem) -> bool {
        let may_lack_handler = match (&item.message_type, &self.handled) {
            (None, _) => true,
            (Some(message_type), Some(handled)) => !handled.contains(message_type),
            (Some(_), None) => false,
        };
        item.is_in_inbox() && (item.started_at < self.before || may_lack_handler)
    }
}

async fn deletion_rules(tx: &mut ReadTx<'_>, gone: &[&ReleasedItem]) -> Result<DeletionRules> {
    let mut handled = None;
    if gone.iter().any(|item| item.is_in_inbox())
        && tx.capabilities().table("wh_message_associations")
    {
        let find = statement(HANDLED);
        let found: Vec<HandledType> = tx.rows("check which messages were handled", find).await?;
        // An empty registry says nothing about any type.
        if !found.is_empty() {
            handled = Some(found.into_iter().map(|row| row.text).collect());
        }
    }

    // If the retention is unknown, any message may have been deleted.
    let retention = match service_settings::stuck_inbox_retention(tx).await {
        Err(error) if error.status() == ExitStatus::Config => Duration::ZERO,
        retention => retention?,
    };

    Ok(DeletionRules {
        handled,
        before: tx.now().saturating_sub(retention),
    })
}
