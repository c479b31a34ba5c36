//! Plans an undo: the effect on each item, and the objections to it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use uuid::Uuid;

use super::{UndoMethod, UndoSettings};
use crate::base::instant::Instant;
use crate::changes::engine::side_effects;
use crate::changes::verbs;
use crate::changes::verbs::guards::{handover, rerun};
use crate::changes::verbs::work_rows::{self, attempt_limit, retention};
use crate::domain::change::{ChangeAction, ItemTarget, Objection, PlannedItem};
use crate::domain::replay::earlier::RequeueTime;
use crate::domain::rerun::RerunRoute;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::invocation::suggest::command;
use crate::store::operator::retention as retained;
use crate::store::operator::undo::{self, DoneItem};
use crate::store::service::health::instances;
use crate::store::service::messages::rerun::{EvidenceById, dead_letters_query};
use crate::store::service::writes::result_check::{self, ByOrdinal, RowDifference};
use crate::store::service::{dead_letters, service_settings};
use crate::store::{ReadTx, Statement};

/// A recorded item, with the current state of its rows.
#[derive(Clone, Debug)]
pub struct UndoItem {
    pub done: DoneItem,
    pub table: WorkTable,
    /// Whether the work row is in `table` now.
    pub row_exists: bool,
    /// Whether the dead letter still exists.
    pub letter_exists: bool,
    /// Whether the service will recover the dead letter by itself after the undo.
    pub due: bool,
    /// The `created_at` or `received_at` for a row that is requeued.
    pub placed_at: Option<Instant>,
}

/// Reads the recorded items, and compares their rows with what the operation left.
pub async fn find(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    options: UndoSettings,
) -> Result<Vec<PlannedItem<UndoItem>>> {
    let by_message = options.method.by_message();
    let recorded = undo::done(tx, options.operation, ids, by_message).await?;
    let chosen = match_to_ids(recorded, ids, options.method);

    let mut queries = RowDrift::queries(tx, chosen.iter().flatten(), options);
    queries.push(retained::pruned_query(tx, options.operation));
    let streams = withdrawn_from(chosen.iter().flatten(), options.action);
    if !streams.is_empty() {
        queries.push(undo::requeued_since_query(options.operation, &streams));
    }
    tx.prefetch(queries).await;

    let requeued_since = undo::requeued_since(tx, options.operation, &streams).await?;
    let drift = RowDrift::read(tx, chosen.iter().flatten(), options).await?;
    let pruned = retained::pruned(tx, options.operation).await?;

    let planned = ids.iter().zip(chosen).map(|(&id, done)| {
        let unknown = || PlannedItem::unknown(id, "the operation did not change it");
        let Some(done) = done else { return unknown() };
        let has_image = done.has_image;
        if !has_image && options.method != UndoMethod::Remove && pruned.is_none() {
            return unknown();
        }
        let Some(table) = done.work_table else {
            return unknown();
        };

        let later = done
            .stream_id
            .and_then(|stream| requeued_since.get(&stream));
        let mut item = drift.judge(id, done, table, options);
        if let Some(later) = later {
            item.warnings.push(format!(
                "other messages of its stream were requeued since, and may now run without it; to \
                 withdraw them too, run {}",
                command!("undo {later}")
            ));
        }
        if !has_image && let Some(pruned) = pruned {
            let message = format!("its saved row was {pruned}");
            item.objections = vec![Objection::new("pruned", message)];
        }
        item
    });
    Ok(planned.collect())
}

/// Returns the recorded item for each id, in order.
///
/// A message can be in two tables, and then has two items. Each repetition of its id takes the next
/// one.
fn match_to_ids(
    recorded: Vec<DoneItem>,
    ids: &[Uuid],
    method: UndoMethod,
) -> Vec<Option<DoneItem>> {
    let mut by_id: BTreeMap<Uuid, Vec<DoneItem>> = BTreeMap::new();
    for done in recorded {
        let id = if method.by_message() {
            Some(done.message_id)
        } else {
            done.dead_letter_id
        };
        if let Some(id) = id {
            by_id.entry(id).or_default().push(done);
        }
    }

    let take_next = |id: &Uuid| {
        let items = by_id.get_mut(id)?;
        let next = items.iter().position(|item| !item.undone).unwrap_or(0);
        if items.len() > 1 {
            Some(items.remove(next))
        } else {
            items.get(next).cloned()
        }
    };
    ids.iter().map(take_next).collect()
}

/// The streams from which undoing `action` withdraws a message that was going to run.
fn withdrawn_from<'a>(
    items: impl Iterator<Item = &'a DoneItem>,
    action: ChangeAction,
) -> BTreeSet<Uuid> {
    match action {
        ChangeAction::Replay
        | ChangeAction::Unhold
        | ChangeAction::RetryByService
        | ChangeAction::Sweep
        | ChangeAction::ReleaseCohort => items.filter_map(|item| item.stream_id).collect(),
        _ => BTreeSet::new(),
    }
}

pub async fn plan(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    options: UndoSettings,
) -> Result<Vec<PlannedItem<UndoItem>>> {
    let done = undo::done_query(options.operation, ids, options.method.by_message());
    tx.prefetch(vec![done, service_settings::inbox_retention_query(tx)])
        .await;

    let mut planned = find(tx, ids, options).await?;
    let retention = service_settings::stuck_inbox_retention(tx).await?;
    for item in &mut planned {
        let is_pruned = item
            .objections
            .iter()
            .any(|objection| objection.code == "pruned");
        if !is_pruned {
            plan_restored_row(tx, item, options, retention);
        }
    }

    check_rerun(tx, &mut planned, options).await?;
    if options.method.takes_out() {
        warn_of_lasting_effects(tx, &mut planned, options.operation).await?;
    }

    Ok(planned)
}

/// Places the work row that the undo restores, if there is one, and warns about what will happen to
/// it.
fn plan_restored_row(
    tx: &ReadTx<'_>,
    item: &mut PlannedItem<UndoItem>,
    options: UndoSettings,
    retention: Duration,
) {
    let Some(facts) = &mut item.facts else { return };
    let Some(mut row) = facts.done.row.clone() else {
        return;
    };
    let now = tx.now();

    if row.is_parked() && !options.reset_attempts {
        item.warnings
            .extend(attempt_limit::fate_while_parked(&row, tx.capabilities()));
    }

    if options.method == UndoMethod::PutBack {
        // Renew the time of an old row, as a replay does, or the service would delete it at once
        // (facts §6.11).
        if facts.table == WorkTable::Inbox && row.created_at < now.saturating_sub(retention / 2) {
            row.created_at = now;
        }
        facts.placed_at = Some(row.created_at);
    }

    warn_of_fate(item, row, options, retention, now);
}

/// Checks the messages that the undo would make runnable, and refuses to touch anything of a purged
/// stream.
async fn check_rerun(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<UndoItem>],
    options: UndoSettings,
) -> Result<()> {
    // A note changes nothing about whether its message runs, and neither does a change to a dead
    // letter that was due.
    let revives = matches!(
        options.action,
        ChangeAction::Promote | ChangeAction::Hold | ChangeAction::GiveUp | ChangeAction::Edit
    );
    let route = if options.method == UndoMethod::PutBack {
        RerunRoute::InPlace
    } else {
        RerunRoute::Recovery
    };
    let letter_that_runs = |item: &PlannedItem<UndoItem>| {
        let facts = item.facts.as_ref()?;
        let runs = revives && (route == RerunRoute::InPlace || facts.due);
        if runs && facts.letter_exists && item.objections.is_empty() {
            facts.done.dead_letter_id
        } else {
            None
        }
    };
    let letters: Vec<Option<Uuid>> = planned.iter().map(letter_that_runs).collect();
    let ids: Vec<Uuid> = letters.iter().copied().flatten().collect();

    if !ids.is_empty() {
        let mut queries = dead_letters::history_queries(tx, &ids);
        queries.extend(dead_letters::state_queries(&ids));
        queries.extend([instances::list_query(tx), dead_letters_query(&ids)]);
        tx.prefetch(queries).await;
    }

    // Other undos only hand a dead letter back to the service, in the state in which the service
    // had it.
    let requeue = (route == RerunRoute::InPlace && options.checks_earlier_letters)
        .then_some(RequeueTime::Now);
    let evidence = rerun::check_dead_letters(tx, planned, route, requeue, letter_that_runs).await?;
    object_to_second_run(tx, planned, &letters, &evidence, options.action).await?;

    let unparked = |item: &UndoItem| {
        let was_parked = item.done.scheduled_after == Some(Instant::Infinity);
        let will_run = item.done.row.as_ref().is_some_and(|row| !row.is_parked());
        (options.method == UndoMethod::Row && was_parked && will_run)
            .then_some((item.table, item.done.row_id))
    };
    rerun::check_work_rows(tx, planned, unparked).await?;

    if options.method.takes_out() {
        rerun::refuse_purged(tx, planned).await?;
    }

    Ok(())
}

/// Warns about side effects of the service's recovery that an undo cannot reverse.
async fn warn_of_lasting_effects(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<UndoItem>],
    operation: Uuid,
) -> Result<()> {
    let ordinals_in = |table: WorkTable| -> Vec<i32> {
        planned
            .iter()
            .filter_map(|item| item.facts.as_ref())
            .filter(|item| item.table == table && item.row_exists)
            .map(|item| item.done.ordinal)
            .collect()
    };
    let outbox = ordinals_in(WorkTable::Outbox);
    let projections = ordinals_in(WorkTable::Perspective);
    let added = undo::events_added(tx, operation, &outbox).await?;
    let rewinds = undo::rewinds(tx, operation, &projections).await?;

    for item in planned {
        let Some(facts) = &item.facts else { continue };
        if rewinds.contains(&facts.done.ordinal) {
            item.warnings
                .push("the projection will still rewind to this event".to_owned());
        }
        if added.contains(&facts.done.ordinal) {
            item.warnings.push(
                "the event that the service stored when it requeued the message stays in the event \
                 store"
                .to_owned(),
        );
        }
    }

    Ok(())
}

/// How the rows differ from what the operation left.
struct RowDrift {
    rows: ByOrdinal<RowDifference>,
    letters: ByOrdinal<RowDifference>,
}

impl RowDrift {
    /// The queries behind [`read`](Self::read), for prefetching.
    fn queries<'d>(
        tx: &ReadTx<'_>,
        items: impl Iterator<Item = &'d DoneItem> + Clone,
        options: UndoSettings,
    ) -> Vec<Statement> {
        // `None` stands for the dead letters.
        let mut tables = Vec::new();
        if options.method.has_row() {
            tables.extend(WorkTable::ALL.map(Some));
        }
        if options.method != UndoMethod::Row {
            tables.push(None);
        }

        let mut queries = Vec::new();
        for table in tables {
            let ordinals: Vec<i32> = items
                .clone()
                .filter(|done| table.is_none() || done.work_table == table)
                .map(|done| done.ordinal)
                .collect();
            if !ordinals.is_empty() {
                queries.push(result_check::compare_query(
                    tx,
                    table,
                    options.operation,
                    &ordinals,
                ));
            }
        }
        queries
    }

    async fn read(
        tx: &mut ReadTx<'_>,
        items: impl Iterator<Item = &DoneItem> + Clone,
        options: UndoSettings,
    ) -> Result<Self> {
        let mut drift = Self {
            rows: BTreeMap::new(),
            letters: BTreeMap::new(),
        };

        if options.method.has_row() {
            for table in WorkTable::ALL {
                let ordinals: Vec<i32> = items
                    .clone()
                    .filter(|done| done.work_table == Some(table))
                    .map(|done| done.ordinal)
                    .collect();
                let rows = result_check::rows(tx, table, options.operation, &ordinals).await?;
                drift.rows.extend(rows);
            }
        }

        if options.method != UndoMethod::Row {
            tx.capabilities().require_dead_letters()?;
            let ordinals: Vec<i32> = items.map(|done| done.ordinal).collect();
            drift.letters = result_check::dead_letters(tx, options.operation, &ordinals).await?;
        }

        Ok(drift)
    }

    fn judge(
        &self,
        named: Uuid,
        done: DoneItem,
        table: WorkTable,
        options: UndoSettings,
    ) -> PlannedItem<UndoItem> {
        let row = self.rows.get(&done.ordinal);
        let letter = self.letters.get(&done.ordinal);
        let letter_here = letter.is_some_and(|letter| letter.here);
        let objection = if done.undone {
            Some(Objection::new(
                "already-undone",
                "it has already been undone",
            ))
        } else {
            object_if_changed_since(&done, table, row, letter, options)
        };

        PlannedItem {
            requested_id: named,
            target: Some(ItemTarget {
                source_table: done.source_table.clone(),
                message_id: done.message_id,
                dead_letter_id: done.dead_letter_id,
                stream_id: done.stream_id,
            }),
            objections: objection.into_iter().collect(),
            warnings: done
                .side_effects
                .iter()
                .filter_map(side_effects::not_undone)
                .collect(),
            effect: effect(&done, table, letter_here, options),
            facts: Some(UndoItem {
                due: letter.is_some_and(|letter| letter.due),
                done,
                table,
                row_exists: row.is_some_and(|row| row.here),
                letter_exists: letter_here,
                placed_at: None,
            }),
        }
    }
}

/// Objects if the row or the dead letter is no longer as the operation left it.
fn object_if_changed_since(
    done: &DoneItem,
    table: WorkTable,
    row: Option<&RowDifference>,
    letter: Option<&RowDifference>,
    options: UndoSettings,
) -> Option<Objection> {
    if !matches!(options.method, UndoMethod::Row | UndoMethod::TakeOut) && !done.has_left {
        return Some(Objection::new(
            "not-recorded",
            "it was changed by an older version of whizbang, which did not record the dead \
             letter's resulting state",
        ));
    }

    let why = if done.handed_over {
        if letter.is_some_and(|letter| letter.here && letter.columns.is_empty()) {
            return None;
        }
        "the service has picked it up since then".to_owned()
    } else {
        row.and_then(|row| row_change(row, table, options.method))
            .or_else(|| letter_change(letter?, options.method))?
    };
    Some(Objection::new("moved-on", why))
}

/// Describes a change of the work row that prevents the undo.
fn row_change(row: &RowDifference, table: WorkTable, method: UndoMethod) -> Option<String> {
    let table = table.name();
    match method {
        UndoMethod::Row | UndoMethod::TakeOut | UndoMethod::Unsend if !row.here => {
            Some(format!("its row is no longer in the {table}"))
        }
        UndoMethod::Row | UndoMethod::TakeOut | UndoMethod::Unsend => {
            changed_columns("its row", row)
        }
        UndoMethod::PutBack if row.here => Some(format!("its message is back in the {table}")),
        UndoMethod::PutBack | UndoMethod::Letter | UndoMethod::Remove => None,
    }
}

/// Describes a change of the dead letter that prevents the undo.
fn letter_change(letter: &RowDifference, method: UndoMethod) -> Option<String> {
    match method {
        UndoMethod::Row => None,
        _ if letter.here => changed_columns("its dead letter", letter),
        // If the service has deleted the dead letter since, it is recreated.
        UndoMethod::TakeOut | UndoMethod::Unsend => None,
        UndoMethod::PutBack | UndoMethod::Letter | UndoMethod::Remove => {
            Some("its dead letter no longer exists".to_owned())
        }
    }
}

fn changed_columns(subject: &str, difference: &RowDifference) -> Option<String> {
    if difference.columns.is_empty() {
        return None;
    }
    let columns = difference.columns.join(", ");
    Some(format!(
        "{subject} has changed since then (different {columns})"
    ))
}

fn effect(done: &DoneItem, table: WorkTable, letter_here: bool, options: UndoSettings) -> String {
    let action = options.action.name();
    let table = table.name();
    match options.method {
        UndoMethod::Row => {
            let schedule = match done.row.as_ref().and_then(|row| row.scheduled_for) {
                None => "not scheduled".to_owned(),
                Some(Instant::Infinity) => "parked".to_owned(),
                Some(time) => format!("scheduled for {}", time.rfc3339()),
            };
            format!("{schedule}, as before the {action}")
        }
        UndoMethod::PutBack => format!("returned to the {table}; dead letter removed"),
        UndoMethod::TakeOut if done.handed_over => {
            "withdrawn from the service; dead letter restored".to_owned()
        }
        UndoMethod::TakeOut if letter_here => {
            format!("removed from the {table}; dead letter restored")
        }
        UndoMethod::Unsend if letter_here => {
            let message = done.row_id;
            format!("message {message} removed from the {table}; dead letter restored")
        }
        UndoMethod::TakeOut | UndoMethod::Unsend => {
            format!(
                "removed from the {table}; dead letter recreated because the service had deleted it"
            )
        }
        UndoMethod::Letter => format!("dead letter restored to its state before the {action}"),
        UndoMethod::Remove => "dead letter removed".to_owned(),
    }
}

/// Warns about what will happen to a restored row.
///
/// These are not objections, because the same would have happened without the change.
fn warn_of_fate(
    item: &mut PlannedItem<UndoItem>,
    row: WorkRow,
    options: UndoSettings,
    retention: Duration,
    now: Instant,
) {
    let current = item
        .facts
        .as_ref()
        .and_then(|item| item.done.scheduled_after);
    let due = row.scheduled_for;

    // Warn about the next claim only if the undo brings it forward. It does not if the row will
    // wait at least as long as it does now, or gets its lease back.
    let sooner = match options.action {
        ChangeAction::Promote => due != Some(Instant::Infinity) && row.coalesce_group.is_none(),
        ChangeAction::Release => false,
        _ => current.is_some_and(|current| due.is_none_or(|due| due < current)),
    };
    let leased = row.instance_id.is_some() && options.method == UndoMethod::Row;

    if sooner {
        item.warnings
            .extend(work_rows::object_if_at_most_once(&row).map(|objection| objection.message));
        if !options.reset_attempts && row.is_at_cap(options.max_attempts) {
            item.warnings
                .push(attempt_limit::fate(&row, options.max_attempts));
        }
    }

    if !leased {
        item.warnings
            .extend(retention::deletion_warning(&row, due, retention, now, None));
    }
}

/// Objects if the undo would make a message run twice, because it can run from another dead letter
/// or has come back since. `letters` has the dead letter of each item that would run.
async fn object_to_second_run(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<UndoItem>],
    letters: &[Option<Uuid>],
    evidence: &EvidenceById,
    action: ChangeAction,
) -> Result<()> {
    let relevant_codes: &[&str] = match action {
        ChangeAction::Promote => &["ran-since"],
        _ => &[
            "already-back",
            "other-incarnation",
            "ran-since",
            "at-most-once",
        ],
    };

    let ids: Vec<Uuid> = letters.iter().copied().flatten().collect();
    if ids.is_empty() {
        return Ok(());
    }

    let mut found = verbs::dead_letters::find_unrecovered(tx, &ids).await?;
    tx.prefetch(dead_letters::history_queries(tx, &ids)).await;
    handover::object(tx, &mut found, evidence).await?;

    let mut objections: BTreeMap<Uuid, Vec<Objection>> = found
        .into_iter()
        .map(|item| (item.requested_id, item.objections))
        .collect();

    for (item, letter) in planned.iter_mut().zip(letters) {
        let found = letter
            .and_then(|letter| objections.remove(&letter))
            .unwrap_or_default();
        item.objections.extend(
            found
                .into_iter()
                .filter(|objection| relevant_codes.contains(&objection.code)),
        );
    }

    Ok(())
}
