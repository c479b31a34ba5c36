//! Fetches the traces that the messages of an operation have left since.
//!
//! This starts from our own items, because the service deletes recovered dead letters after some
//! days (facts §6.11).

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use uuid::Uuid;

use crate::domain::outcome::{
    ChangedMessage, LetterTraces, MessageHistory, MessageOutcome, RowTraces, ServiceRules,
};
use crate::domain::tables::WorkTable;
use crate::error::{ExitStatus, Result};
use crate::store::column;
use crate::store::postgres::read::{ReadTx, columns};
use crate::store::postgres::statement::statement;
use crate::store::service::health::invariants::{HANDLED, RECEPTORS};
use crate::store::service::service_settings;

queries! {
    ITEMS = [include_str!("outcomes/items.sql")];
    LETTERS = [include_str!("outcomes/letters.sql")], needs: ["wh_dead_letters"];
    OUTBOX = [include_str!("outcomes/outbox.sql")];
    INBOX = [include_str!("outcomes/inbox.sql")];
    PERSPECTIVE = [include_str!("outcomes/perspective.sql")];
}

const ERROR_CONTEXT: &str = "read the item outcomes";

columns!(ChangedMessage {
    ordinal,
    action,
    started_at,
    queue,
    message_id,
    latest_id,
    is_copy,
    message_type,
    dead_letter_id,
    own_letter_id,
    attempts,
    is_left_to_service,
    skips_receptors,
});

columns!(LetterTraces {
    ordinal,
    status,
    due_at,
    was_discarded,
    incarnations,
    new_letter_id,
    is_new_letter_open,
    error,
    recovery_status,
    never_ran,
    is_still_dead,
    was_requeued,
    is_handled,
    is_damaged,
    lacks_purged_letter,
    withdrawn_by_repair,
});

columns!(RowTraces {
    ordinal,
    exists,
    waits,
    is_parked,
    is_behind_parked,
    due_at,
    has_failed,
    is_leased,
    attempts,
    error,
    has_left_trace,
});

/// Fetches the outcomes of an operation's done items that were not undone, in order. If `below` is
/// given, only items with a lower ordinal are included.
pub async fn fetch_outcomes(
    tx: &mut ReadTx<'_>,
    operation: Uuid,
    below: Option<i32>,
) -> Result<Vec<MessageOutcome>> {
    let items = statement(ITEMS)
        .param("operation", operation)
        .param("below_ordinal", below);
    let changes: Vec<ChangedMessage> = tx.fetch_all(ERROR_CONTEXT, items).await?;
    let mut letters = fetch_letter_traces(tx, operation, &changes).await?;
    let mut rows = fetch_row_traces(tx, operation, &changes).await?;

    let mut histories = Vec::from_iter(changes.into_iter().map(|change| MessageHistory {
        letters: letters.remove(&change.ordinal).unwrap_or_default(),
        row: rows.remove(&change.ordinal).unwrap_or_default(),
        has_receptor_record: false,
        change,
    }));
    add_receptor_records(tx, &mut histories).await?;

    let rules = fetch_rules(tx, &histories).await?;
    let outcomes = histories.into_iter().map(|it| it.conclude(&rules));
    Ok(outcomes.collect())
}

async fn fetch_letter_traces(
    tx: &mut ReadTx<'_>,
    operation: Uuid,
    changes: &[ChangedMessage],
) -> Result<BTreeMap<i32, LetterTraces>> {
    let query = statement(LETTERS)
        .param("operation", operation)
        .param("ordinals", column(changes, |it| it.ordinal))
        .param("messages", column(changes, |it| it.latest_id))
        .param("queues", column(changes, |it| it.queue.clone()))
        .param("dead_letters", column(changes, |it| it.dead_letter_id))
        .param("own_letters", column(changes, |it| it.own_letter_id));
    let traces: Vec<LetterTraces> = tx.fetch_all(ERROR_CONTEXT, query).await?;
    Ok(traces.into_iter().map(|it| (it.ordinal, it)).collect())
}

async fn fetch_row_traces(
    tx: &mut ReadTx<'_>,
    operation: Uuid,
    changes: &[ChangedMessage],
) -> Result<BTreeMap<i32, RowTraces>> {
    let mut by_ordinal = BTreeMap::new();
    for (table, sql) in [
        (WorkTable::Outbox, OUTBOX),
        (WorkTable::Inbox, INBOX),
        (WorkTable::Perspective, PERSPECTIVE),
    ] {
        let changes = Vec::from_iter(changes.iter().filter(|it| it.table() == Some(table)));
        if changes.is_empty() {
            continue;
        }

        let query = statement(sql)
            .param("operation", operation)
            .param("ordinals", column(&changes, |it| it.ordinal))
            .param("messages", column(&changes, |it| it.latest_id));
        let traces: Vec<RowTraces> = tx.fetch_all(ERROR_CONTEXT, query).await?;
        by_ordinal.extend(traces.into_iter().map(|it| (it.ordinal, it)));
    }
    Ok(by_ordinal)
}

/// A message that left no trace in its table may have left one with a receptor.
async fn add_receptor_records(tx: &mut ReadTx<'_>, histories: &mut [MessageHistory]) -> Result<()> {
    let schema = tx.capabilities();
    let untraced = Vec::from_iter(histories.iter_mut().filter(|it| it.is_untraced()));
    if untraced.is_empty() || !schema.has_column("wh_receptor_processing", "event_id") {
        return Ok(());
    }

    let query = statement(RECEPTORS)
        .param("messages", column(&untraced, |it| it.change.latest_id))
        .param("since", untraced[0].change.started_at);
    let handled: BTreeSet<Uuid> = tx
        .fetch_ids("check what receptors have handled", query)
        .await?;
    for history in untraced {
        history.has_receptor_record = handled.contains(&history.change.latest_id);
    }
    Ok(())
}

async fn fetch_rules(tx: &mut ReadTx<'_>, histories: &[MessageHistory]) -> Result<ServiceRules> {
    let mut rules = ServiceRules {
        release: tx.rules(),
        handled_types: None,
        expired_before: tx.now(),
    };
    let is_received = |it: &MessageHistory| it.change.table() == Some(WorkTable::Inbox);
    if !histories.iter().any(is_received) {
        return Ok(rules);
    }
    crate::store::service::work_rows::note_hidden_lock_waiters(tx);

    if tx.capabilities().has_table("wh_message_associations") {
        let query = statement(HANDLED);
        let rows: Vec<(String,)> = tx
            .fetch_all("check which messages were handled", query)
            .await?;
        // An empty registry says nothing about any type.
        if !rows.is_empty() {
            rules.handled_types = Some(rows.into_iter().map(|(name,)| name).collect());
        }
    }

    // If the retention is unknown, any message may have been deleted.
    let retention = match service_settings::fetch_inbox_retention(tx).await {
        Err(error) if error.status() == ExitStatus::Config => Duration::ZERO,
        retention => retention?,
    };
    rules.expired_before = tx.now().saturating_sub(retention);
    Ok(rules)
}
