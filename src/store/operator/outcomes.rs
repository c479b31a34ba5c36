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
use crate::base::message_type::MessageType;
use crate::domain::incarnation::NEVER_RAN;
use crate::domain::outcome::{
    FateEvidence, MessageFate, MessageHolder, OutcomeEvidence, PlainOutcome,
};
use crate::domain::status::RecoveryStatus;
use crate::error::{ExitStatus, Result};
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::health::invariants::RECEPTORS;
use crate::store::service::service_settings;

queries! {
    ITEMS = [include_str!("outcomes/items.sql")], needs: ["wh_dead_letters"];
    OUTBOX = [include_str!("outcomes/outbox.sql")];
    INBOX = [include_str!("outcomes/inbox.sql")];
    PERSPECTIVE = [include_str!("outcomes/perspective.sql")];

    // The message types that have a handler, without their versions.
    HANDLED_TYPES = ["
        SELECT DISTINCT unversioned_type(a.message_type) AS text
        FROM wh_message_associations AS a"],
        needs: ["wh_message_associations"];
}

const DAMAGED: &str = "The retry by this version of the service damaged its envelope.";

/// One item, with the current state of its message.
#[derive(Clone, Debug)]
pub struct ItemFate {
    pub ordinal: i32,
    pub message_id: Uuid,
    pub fate: MessageFate,
    pub evidence: Option<FateEvidence>,
    /// The message's newest dead letter since the operation, unless that was purged.
    pub dead_letter_id: Option<Uuid>,
    /// The number of the message's dead letters since the operation.
    pub incarnations: i64,
    /// The start of the error of the newest dead letter, or of the waiting row.
    pub error: Option<String>,
    pub holder: Option<MessageHolder>,
}

impl ItemFate {
    /// Whether the service has rejected the message again, rather than someone holding it.
    pub fn has_failed_again(&self) -> bool {
        self.fate.failed_again() && self.holder.is_none()
    }

    pub fn plain_outcome(&self) -> PlainOutcome {
        match self.fate {
            _ if self.holder.is_some() => PlainOutcome::OnHold,
            MessageFate::DeadAgain
            | MessageFate::Refused
            | MessageFate::Failing
            | MessageFate::SentDamaged => PlainOutcome::FailedAgain,
            MessageFate::MaybeDeleted => PlainOutcome::MaybeDeleted,
            MessageFate::NotRequeued => PlainOutcome::NotRequeued,
            MessageFate::Waiting => PlainOutcome::Waiting,
            MessageFate::Settled if self.evidence.is_none() => PlainOutcome::Gone,
            MessageFate::Settled | MessageFate::Processed => PlainOutcome::Ran,
        }
    }

    pub fn label(&self) -> &'static str {
        self.holder.map_or(self.fate.label(), MessageHolder::label)
    }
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
    is_purged: bool,
    open: bool,
    /// The item's own dead letter has not been requeued since the operation began.
    is_still_dead: bool,
    /// A dead letter of the message was purged, and its saved row has been pruned.
    lacks_purged_letter: bool,
    /// The service marked the dead letter as recovered without running it.
    never_ran: bool,
    /// The service was asked to requeue the message.
    handed_over: bool,
    /// The service has requeued the message since, whatever its scan did to the dead letter.
    was_requeued: bool,
    /// The service has recorded that its receptors handled the requeued event (facts §1.18).
    is_handled: bool,
    /// An older service has requeued the message, which damages it (facts §16.5).
    is_damaged: bool,
    recovery_status: Option<i32>,
    incarnations: i64,
    error: Option<String>,
    held_by_repair: Option<bool>,
}

impl ReleasedItem {
    fn is_in_inbox(&self) -> bool {
        matches!(self.source_table.as_deref(), Some("inbox" | "broker"))
    }
}

/// The traces of an item's message in its work table and related tables.
#[derive(FromRow)]
struct WorkRowTrace {
    ordinal: i32,
    /// Whether the row is still waiting to be processed.
    waits: bool,
    /// Whether the row exists.
    is_there: bool,
    failed: Option<bool>,
    attempts: Option<i32>,
    error: Option<String>,
    /// Whether a stored event or a projection's cursor shows that the message ran.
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

/// Determines the fates of an operation's done items, in order. If `below` is given, only items
/// with a lower ordinal are included.
pub async fn fetch_item_fates(
    tx: &mut ReadTx<'_>,
    operation: Uuid,
    below: Option<i32>,
) -> Result<Vec<ItemFate>> {
    const ERROR_CONTEXT: &str = "read the item outcomes";

    tx.capabilities().require_dead_letters()?;

    let query = |sql| {
        statement(sql)
            .param("operation", operation)
            .param("below_ordinal", below)
    };
    let items: Vec<ReleasedItem> = tx.fetch_all(ERROR_CONTEXT, query(ITEMS)).await?;
    let mut rows: BTreeMap<i32, WorkRowTrace> = BTreeMap::new();
    for sql in [OUTBOX, INBOX, PERSPECTIVE] {
        let table_rows: Vec<WorkRowTrace> = tx.fetch_all(ERROR_CONTEXT, query(sql)).await?;
        rows.extend(table_rows.into_iter().map(|row| (row.ordinal, row)));
    }

    // A message that left no trace in its table may have left one elsewhere.
    let untraced_items: Vec<&ReleasedItem> = items
        .iter()
        .filter(|item| {
            rows.get(&item.ordinal)
                .is_none_or(|row| !row.is_there && !row.evident)
        })
        .collect();
    let handled_ids = find_handled_by_receptors(tx, &untraced_items).await?;
    let deletions = fetch_deletion_rules(tx, &untraced_items).await?;

    // If messages stay linked to their dead letters, the status shows whether the service finished
    // with them.
    let is_linked = tx.capabilities().recovery_rules().follows_message;
    let mut fates = Vec::with_capacity(items.len());
    for item in items {
        let row = rows.remove(&item.ordinal);
        let linked_status = if is_linked {
            item.recovery_status.map(RecoveryStatus::from_i32)
        } else {
            None
        };
        fates.push(determine_fate(
            item,
            row,
            linked_status,
            &handled_ids,
            &deletions,
        ));
    }
    Ok(fates)
}

fn determine_fate(
    item: ReleasedItem,
    row: Option<WorkRowTrace>,
    linked_status: Option<RecoveryStatus>,
    handled_ids: &BTreeSet<Uuid>,
    deletions: &DeletionRules,
) -> ItemFate {
    // A recovery that links the message stores an outbox event before it is sent, so the event
    // proves nothing.
    let may_be_linked = linked_status.is_some() || item.lacks_purged_letter;
    let is_stored_by_recovery = may_be_linked && item.source_table.as_deref() == Some("outbox");
    let is_recorded_as_handled =
        item.is_handled && item.is_in_inbox() && row.as_ref().is_none_or(|row| !row.waits);
    let evidence = if row.as_ref().is_some_and(|row| row.evident) && !is_stored_by_recovery {
        match item.source_table.as_deref() {
            Some("perspective") => Some(FateEvidence::Cursor),
            _ => Some(FateEvidence::Event),
        }
    } else if handled_ids.contains(&item.message_id) || is_recorded_as_handled {
        Some(FateEvidence::Receptor)
    } else {
        None
    };

    let requested_recovery = match linked_status {
        _ if item.never_ran => Some(false),
        _ if !item.handed_over || item.was_requeued => None,
        Some(RecoveryStatus::PENDING) => Some(true),
        Some(RecoveryStatus::HELD | RecoveryStatus::GIVEN_UP) => Some(false),
        _ => None,
    };
    let is_recovering = linked_status == Some(RecoveryStatus::RECOVERING);
    let observed = OutcomeEvidence {
        requested_recovery,
        is_still_dead: item.is_still_dead,
        has_new_dead_letter: item.dead_letter_id.is_some()
            && (item.open || item.never_ran)
            && !is_recovering,
        has_work_row: row.as_ref().is_some_and(|row| row.is_there),
        is_waiting: row.as_ref().is_some_and(|row| row.waits),
        has_failed: row.as_ref().is_some_and(|row| row.has_failed_since(&item)),
        proof_of_run: evidence,
        is_damaged: item.is_damaged,
        is_settled: linked_status == Some(RecoveryStatus::RECOVERED),
        may_be_deleted: is_recovering
            || item.lacks_purged_letter
            || deletions.may_have_deleted(&item),
    };
    let (fate, evidence) = observed.fate();

    let mut error = item.error.or(row.and_then(|row| row.error));
    if error.is_none() && item.never_ran {
        error = Some(NEVER_RAN.to_owned());
    }

    if fate == MessageFate::SentDamaged {
        error = Some(DAMAGED.to_owned());
    }

    let holder = match (fate, item.held_by_repair) {
        (MessageFate::DeadAgain | MessageFate::Refused, Some(true)) => {
            Some(MessageHolder::SagaRepair)
        }
        (MessageFate::DeadAgain | MessageFate::Refused, Some(false)) => {
            Some(MessageHolder::Operator)
        }
        _ => None,
    };

    // No command could show a purged dead letter.
    let dead_letter_id = if item.is_purged {
        None
    } else {
        item.dead_letter_id
    };

    ItemFate {
        holder,
        ordinal: item.ordinal,
        message_id: item.message_id,
        fate,
        evidence,
        dead_letter_id,
        incarnations: item.incarnations,
        error,
    }
}

/// Finds the messages of `untraced_items` that a receptor has handled since the operation began.
async fn find_handled_by_receptors(
    tx: &mut ReadTx<'_>,
    untraced_items: &[&ReleasedItem],
) -> Result<BTreeSet<Uuid>> {
    if !tx
        .capabilities()
        .has_column("wh_receptor_processing", "event_id")
    {
        return Ok(BTreeSet::new());
    }
    let Some(since) = untraced_items.iter().map(|item| item.started_at).min() else {
        return Ok(BTreeSet::new());
    };

    let ids: Vec<Uuid> = untraced_items.iter().map(|item| item.message_id).collect();
    let query = statement(RECEPTORS)
        .param("messages", ids)
        .param("since", since);
    tx.fetch_ids("check what receptors have handled", query)
        .await
}

/// The rules by which the service deletes unhandled messages (facts §6.11).
struct DeletionRules {
    /// The message types that have a handler, or `None` if unknown.
    handled_types: Option<BTreeSet<String>>,
    /// Messages requeued before this time are past the inbox retention.
    expired_before: Instant,
}

impl DeletionRules {
    fn may_have_deleted(&self, item: &ReleasedItem) -> bool {
        let may_lack_handler = match (&item.message_type, &self.handled_types) {
            (None, _) => true,
            (Some(name), Some(handled_types)) => {
                !handled_types.contains(&MessageType::new(name).without_version())
            }
            (Some(_), None) => false,
        };
        item.is_in_inbox() && (item.started_at < self.expired_before || may_lack_handler)
    }
}

async fn fetch_deletion_rules(
    tx: &mut ReadTx<'_>,
    untraced_items: &[&ReleasedItem],
) -> Result<DeletionRules> {
    let mut handled_types = None;
    if untraced_items.iter().any(|item| item.is_in_inbox())
        && tx.capabilities().has_table("wh_message_associations")
    {
        let query = statement(HANDLED_TYPES);
        let rows: Vec<HandledType> = tx
            .fetch_all("check which messages were handled", query)
            .await?;
        // An empty registry says nothing about any type.
        if !rows.is_empty() {
            handled_types = Some(rows.into_iter().map(|row| row.text).collect());
        }
    }

    // If the retention is unknown, any message may have been deleted.
    let retention = match service_settings::fetch_inbox_retention(tx).await {
        Err(error) if error.status() == ExitStatus::Config => Duration::ZERO,
        retention => retention?,
    };

    Ok(DeletionRules {
        handled_types,
        expired_before: tx.now().saturating_sub(retention),
    })
}
