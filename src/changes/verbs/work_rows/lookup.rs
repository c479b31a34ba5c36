//! Finds and locks the work rows that ids name.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use super::followers::StreamQueues;
use crate::base::instant::Instant;
use crate::changes::Locks;
use crate::domain::change::{ChangeAction, ItemTarget, PlannedItem};
use crate::domain::diagnosis::InstanceFacts;
use crate::domain::objection::{Objection, ObjectionCode, Warning};
use crate::domain::other_id::{OtherId, not_found_message};
use crate::domain::recorded::Recorded;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::invocation::suggest::command;
use crate::store::service::dead_letters::{self, LetterMatches};
use crate::store::service::health::instances;
use crate::store::service::messages::other_ids;
use crate::store::service::work_rows;
use crate::store::service::writes::stream_locks;
use crate::store::{AuditedTx, DecodedRow, ReadTx};

/// The rows of each id. An id can be in two tables.
type RowsById = BTreeMap<Uuid, Vec<(WorkTable, DecodedRow<WorkRow>)>>;

pub(super) async fn fetch_rows(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    table: Option<WorkTable>,
) -> Result<RowsById> {
    let mut rows_by_id = RowsById::new();
    for (key, row) in work_rows::fetch_by_id(tx, ids).await? {
        if table.is_none_or(|table| table == key.table) {
            rows_by_id
                .entry(key.message_id)
                .or_default()
                .push((key.table, row));
        }
    }
    Ok(rows_by_id)
}

/// Finds the same rows as [`find`] in one statement, for locking. The objections are incomplete.
pub(super) async fn locate(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    table: Option<WorkTable>,
) -> Result<Vec<PlannedItem<WorkRow>>> {
    let mut rows_by_id = fetch_rows(tx, ids, table).await?;
    let live_instances = Vec::new();
    let now = tx.now();
    Ok(ids
        .iter()
        .map(|&id| {
            plan_row(
                id,
                rows_by_id.remove(&id).unwrap_or_default(),
                &live_instances,
                now,
            )
        })
        .collect())
}

/// Finds the work rows with these ids, and adds the objections that all verbs share: the row is
/// processed, or leased by a live instance. An id that is in two tables needs `--table`.
///
/// Also returns whether any instance is alive.
pub(super) async fn find(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    table: Option<WorkTable>,
    action: ChangeAction,
) -> Result<(Vec<PlannedItem<WorkRow>>, bool)> {
    tx.prefetch(
        "read the rows",
        vec![work_rows::by_id_query(ids), instances::list_query(tx)],
    )
    .await;
    let mut rows_by_id = fetch_rows(tx, ids, table).await?;

    let missing: Vec<Uuid> = ids
        .iter()
        .copied()
        .filter(|id| !rows_by_id.contains_key(id))
        .collect();
    let dead_letter_matches = if missing.is_empty() {
        BTreeMap::new()
    } else {
        dead_letters::resolve_ids(tx, &missing).await?
    };
    let unmatched: Vec<Uuid> = missing
        .into_iter()
        .filter(|id| !dead_letter_matches.contains_key(id))
        .collect();
    let other_matches = other_ids::find(tx, &unmatched).await?;
    let mut live_instances = instances::list(tx).await?;
    live_instances.retain(|instance| instance.live);

    let mut planned = Vec::with_capacity(ids.len());
    for &id in ids {
        if let Some(rows) = rows_by_id.remove(&id) {
            planned.push(plan_row(id, rows, &live_instances, tx.now()));
            continue;
        }

        let dead_letters = dead_letter_matches.get(&id);
        let message = match other_matches.get(&id) {
            None => describe_unknown_id(id, table, dead_letters, action),
            // The row is in a different table than `--table` names.
            Some(OtherId::Message { tables }) => {
                let tables: Vec<&str> = tables.iter().map(|table| table.name()).collect();
                let reason = describe_unknown_id(id, table, dead_letters, action);
                format!("{reason} It is in the {}.", tables.join(" and the "))
            }
            Some(other) => other.explain(id, ""),
        };
        planned.push(PlannedItem::not_found(id, message));
    }
    Ok((planned, !live_instances.is_empty()))
}

/// Explains why an id matches no work row. For a dead letter, it suggests the right command.
fn describe_unknown_id(
    id: Uuid,
    table: Option<WorkTable>,
    matches: Option<&LetterMatches>,
    action: ChangeAction,
) -> String {
    let letters = || {
        matches
            .into_iter()
            .flat_map(|matches| &matches.resolved)
            .map(|resolved| &resolved.letter)
    };
    let unrecovered = letters().find(|letter| letter.recovered_at.is_none());
    let Some(latest) = unrecovered.or_else(|| letters().next()) else {
        if let Some(letter) = matches.and_then(|matches| matches.unreadable.first()) {
            return format!("The message is dead letter {}.", letter.describe());
        }
        return match table {
            Some(table) => format!("No row in the {table} table has this id."),
            None => not_found_message(id),
        };
    };

    let dead_letter_id = latest.dead_letter_id;
    let subject = if dead_letter_id == id {
        "This is a dead letter".to_owned()
    } else {
        format!("The message is dead letter {dead_letter_id}")
    };
    if latest.recovered_at.is_some() {
        return format!("{subject}, which has already been recovered and has no work row left.");
    }

    let show = command!("dlq show {dead_letter_id}");
    match action {
        ChangeAction::Promote => format!("{subject} already. See {show}."),
        ChangeAction::Park => {
            let hold = command!("dlq hold {dead_letter_id}");
            format!("{subject}. Use {hold} to hold it.")
        }
        ChangeAction::Unpark => {
            let unhold = command!("dlq unhold {dead_letter_id}");
            format!("{subject}. Use {unhold} to end a hold, or see {show}.")
        }
        _ => format!("{subject}. {show} says whether to replay it."),
    }
}

fn plan_row(
    id: Uuid,
    mut rows: Vec<(WorkTable, DecodedRow<WorkRow>)>,
    live_instances: &[InstanceFacts],
    now: Instant,
) -> PlannedItem<WorkRow> {
    let tables: Vec<_> = rows.iter().map(|(table, _)| table.name()).collect();
    let Some((table, row)) = rows.pop() else {
        return PlannedItem::not_found(id, "no work row has this id");
    };
    if !rows.is_empty() {
        let tables = tables.join(" and ");
        let message = format!("The id is in {tables}. Choose one with --table.");
        return PlannedItem::ambiguous(id, message);
    }

    let target = |stream_id| ItemTarget {
        source_table: Recorded::Known(table.into()),
        message_id: id,
        dead_letter_id: None,
        stream_id,
    };

    let row = match row {
        DecodedRow::Read(row) => row,
        DecodedRow::Unreadable(unreadable) => {
            return PlannedItem::unreadable(id, target(None), &unreadable.reason);
        }
    };

    let mut objections = Vec::new();
    let mut warnings = Vec::new();
    if let Some(lock) = &row.awaited_lock {
        let message = format!(
            "It has left the inbox to wait for the lock {lock}, and can't be changed until it is \
             back."
        );
        objections.push(Objection::new(ObjectionCode::MovedOn, message));
    } else if row.was_refused() {
        let message = format!(
            "Its stream refused the event, so it never ran and is now a dead letter. See {}.",
            command!("dlq show {id}")
        );
        objections.push(Objection::new(ObjectionCode::Processed, message));
    } else if row.processed_at.is_some() {
        objections.push(Objection::new(
            ObjectionCode::Processed,
            "the row has already been processed",
        ));
    }

    // An event that waits for the head of its stream keeps its lease, but can't run until it is
    // stored (facts §4).
    let may_be_running = row.is_leased(now) && !row.awaits_stream_head();
    if may_be_running
        && let Some(holder) = row.instance_id
        && let Some(instance) = live_instances.iter().find(|it| it.instance_id == holder)
    {
        let leased = |message| Objection::unless("--steal", ObjectionCode::Leased, message);
        objections.push(if instance.is_probably_dead {
            leased(format!("Instance {holder} holds it, but is probably dead."))
                .with_plural("The instances that hold them are probably dead.")
        } else {
            leased(format!("live instance {holder} is working on it"))
        });
        warnings.push(Warning::new(
            format!("Instance {holder} may overwrite this change when it reports its result."),
            "Their instances may overwrite this change when they report their results.",
        ));
    }

    PlannedItem {
        requested_id: id,
        target: Some(target(row.stream_id)),
        objections,
        warnings,
        effects: Vec::new(),
        facts: Some(row),
    }
}

/// Locks the rows table by table, in a fixed order. Waits for a single row, but skips locked rows
/// if there are several.
pub(super) async fn lock(
    tx: &mut AuditedTx<'_>,
    located: Vec<PlannedItem<WorkRow>>,
    queues: &StreamQueues,
) -> Result<Locks> {
    let wait_for_lock = located.len() == 1;
    let rows = located.iter().filter_map(|item| item.facts.as_ref());
    stream_locks::lock_before_rows(tx, rows.map(|row| (row.table, row.stream_id))).await?;

    let mut locked = BTreeSet::new();
    for table in WorkTable::ALL {
        let ids: Vec<Uuid> = located
            .iter()
            .filter_map(|item| item.facts.as_ref())
            .filter(|row| row.table == table)
            .map(|row| row.message_id)
            .collect();
        locked.extend(if queues.are_rows_alone(table) {
            work_rows::lock_lone_rows(tx, table, &ids, wait_for_lock).await?
        } else {
            work_rows::lock(tx, table, &ids, wait_for_lock).await?
        });
    }

    Ok(Locks::new(locked, located))
}
