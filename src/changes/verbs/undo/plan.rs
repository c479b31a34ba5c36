//! Plans an undo: the effect on each item, and the objections to it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use uuid::Uuid;

use super::drift::RowDrift;
use super::{UndoMethod, UndoPurpose, UndoSettings, stops};
use crate::base::instant::Instant;
use crate::changes::verbs::guards::purged;
use crate::changes::verbs::work_rows::followers::StreamQueues;
use crate::changes::verbs::work_rows::is_due;
use crate::changes::verbs::work_rows::renew_pauses::warn_about_remaining_pauses;
use crate::changes::verbs::work_rows::{self, attempt_limit, retention};
use crate::changes::{Release, Route, RunnableMessage};
use crate::domain::attempt_limit::{AttemptLimit, AttemptLimits};
use crate::domain::change::{ChangeAction, PlannedItem};
use crate::domain::effect::Effect;
use crate::domain::objection::{Objection, ObjectionCode, Warning};
use crate::domain::postponement::Postponement;
use crate::domain::replay::late_types::LateTypes;
use crate::domain::rerun::{MessageSource, stale_arrival};
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::invocation::suggest::command;
use crate::store::ReadTx;
use crate::store::operator::retention as retained;
use crate::store::operator::undo::{self, DoneItem};
use crate::store::service::health::instances;
use crate::store::service::messages::rejections;
use crate::store::service::work_rows::{parks, pauses, retry_ends};
use crate::store::service::{dead_letters, service_settings};

/// A recorded item, with the current state of its rows.
#[derive(Clone, Debug)]
pub struct UndoItem {
    pub recorded: DoneItem,
    pub table: WorkTable,
    /// Whether the work row is in `table` now.
    pub row_exists: bool,
    /// Whether the dead letter still exists.
    pub letter_exists: bool,
    /// Whether the service will recover the dead letter automatically after the undo.
    pub is_due: bool,
    /// Whether it is due, or a deploy or a campaign could release it.
    pub(super) may_be_recovered: bool,
    /// The `created_at` or `received_at` for a row that is requeued.
    pub placed_at: Option<Instant>,
    /// The hold, park or promotion that is undone.
    pub(super) ended_postponement: Option<Postponement>,
    /// Whether its dead letter is held, because the service's retry would be a hazard.
    pub(super) returns_on_hold: bool,
}

/// Reads the recorded items, and compares their rows with the state that the operation left.
pub async fn find(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    settings: UndoSettings,
) -> Result<Vec<PlannedItem<UndoItem>>> {
    let by_message = settings.method.is_keyed_by_message();
    let recorded = undo::fetch_done_items(tx, settings.operation, ids, by_message).await?;
    let chosen = match_to_ids(recorded, ids, settings.method);

    let mut queries = RowDrift::queries(tx, chosen.iter().flatten(), settings);
    queries.push(retained::prune_summary_query(tx, settings.operation));
    let streams = streams_losing_a_message(chosen.iter().flatten(), settings.action);
    if !streams.is_empty() {
        queries.push(undo::requeued_since_query(settings.operation, &streams));
    }
    let restores_row = matches!(
        settings.method,
        UndoMethod::RestoreRow | UndoMethod::ReinsertRow
    );
    if restores_row {
        queries.push(instances::list_query(tx));
    }
    if settings.method == UndoMethod::ReinsertRow {
        let streams = chosen.iter().flatten().filter_map(|done| done.stream_id);
        queries.push(parks::parked_streams_query(tx, &Vec::from_iter(streams)));
    }
    if matches!(settings.action, ChangeAction::Hold | ChangeAction::Promote) {
        let letters = chosen
            .iter()
            .flatten()
            .filter_map(|done| done.dead_letter_id);
        queries.push(dead_letters::postponement_layers_query(&Vec::from_iter(
            letters,
        )));
    }
    tx.prefetch("look for later changes", queries).await;

    let requeued_since = undo::find_requeued_since(tx, settings.operation, &streams).await?;
    let drift = RowDrift::read(tx, chosen.iter().flatten(), settings).await?;
    let pruned = retained::fetch_prune_summary(tx, settings.operation).await?;
    let lacks_instance = restores_row && instances::fetch_live_ids(tx).await?.is_empty();
    let now = tx.now();

    let planned = ids.iter().zip(chosen).map(|(&id, done)| {
        let unknown = || PlannedItem::not_found(id, "the operation did not change it");
        let Some(done) = done else { return unknown() };
        let has_image = done.has_image;
        if !has_image && settings.method != UndoMethod::RemoveDeadLetter && pruned.is_none() {
            return unknown();
        }
        let Some(table) = done.work_table else {
            return unknown();
        };

        let later_operation = done
            .stream_id
            .and_then(|stream| requeued_since.get(&stream));
        let row = done.row_before.as_ref();
        let becomes_due = row.is_some_and(|row| is_due(row.scheduled_for, now));
        let mut item = drift.plan_item(id, done, table, settings);
        if becomes_due && lacks_instance {
            item.effects.push(Effect::no_instance());
        }
        if let Some(later_operation) = later_operation
            && item.objections.is_empty()
        {
            item.warnings.push(later_requeue_warning(*later_operation));
        }
        if !has_image && let Some(pruned) = pruned {
            let message = format!("its saved row was {pruned}");
            item.objections = vec![Objection::new(ObjectionCode::Pruned, message)];
        }
        item
    });
    Ok(planned.collect())
}

fn later_requeue_warning(later_operation: Uuid) -> Warning {
    let undo = command!("undo {later_operation}");
    Warning::new(
        format!(
            "Other messages of its stream were requeued since, and may now run without it. To \
             withdraw those too, run {undo}."
        ),
        format!(
            "Other messages of their streams were requeued since, and may now run without them. To \
             withdraw those too, run {undo}."
        ),
    )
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
        if let Some(id) = method.id_of(&done) {
            by_id.entry(id).or_default().push(done);
        }
    }

    let take_next = |id: &Uuid| {
        let items = by_id.get_mut(id)?;
        let next = items.iter().position(|item| !item.is_undone).unwrap_or(0);
        if items.len() > 1 {
            Some(items.remove(next))
        } else {
            items.get(next).cloned()
        }
    };
    ids.iter().map(take_next).collect()
}

/// The streams from which undoing `action` withdraws a message that was going to run.
fn streams_losing_a_message<'a>(
    items: impl Iterator<Item = &'a DoneItem>,
    action: ChangeAction,
) -> BTreeSet<Uuid> {
    if !action.revives_dead_letters() {
        return BTreeSet::new();
    }
    items.filter_map(|item| item.stream_id).collect()
}

/// Plans the undo of each id: the checks of [`find`], and what becomes of its message.
pub async fn plan(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    settings: UndoSettings,
    late_types: &LateTypes,
) -> Result<Vec<PlannedItem<UndoItem>>> {
    let done_query = undo::done_items_query(
        settings.operation,
        ids,
        settings.method.is_keyed_by_message(),
    );
    let mut queries = vec![done_query, service_settings::inbox_retention_query(tx)];
    if settings.action == ChangeAction::Park {
        queries.extend([
            pauses::any_pause_query(tx),
            parks::history_query(tx, ids),
            rejections::query(tx),
        ]);
    }
    tx.prefetch("read the operation's items", queries).await;

    let mut planned = find(tx, ids, settings).await?;
    let retention = service_settings::fetch_inbox_retention(tx).await?;
    let recorded = planned.iter().filter_map(|item| item.facts.as_ref());
    let rows = Vec::from_iter(recorded.filter_map(|it| it.recorded.row_before.as_ref()));
    let limits = retry_ends::fetch_reached_limits(tx, &rows).await?;
    for item in &mut planned {
        let is_pruned = item.has_objection(ObjectionCode::Pruned);
        if !is_pruned {
            plan_restored_row(tx, item, settings, retention, limits);
        }
    }

    stops::find_ended(tx, &mut planned, settings).await?;
    if settings.purpose == UndoPurpose::EndOfWaves {
        for facts in planned.iter_mut().filter_map(|item| item.facts.as_mut()) {
            facts.returns_on_hold = true;
        }
    } else if settings.method.removes_work_row() {
        let followed = warn_about_lasting_effects(tx, &mut planned, settings.operation).await?;
        stops::hold_if_hazardous(tx, &mut planned, &followed, late_types).await?;
    }
    // This stores a copy of a message without making it runnable, so the engine doesn't check it.
    if settings.method.removes_work_row() {
        purged::refuse_purged(tx, &mut planned).await?;
    }
    if settings.action == ChangeAction::Park {
        warn_about_remaining_pauses(tx, &mut planned, settings.operation).await?;
        warn_about_id_order(tx, &mut planned).await?;
    }

    Ok(planned)
}

/// Warns if the service will reorder the received events that the undo of a park releases.
async fn warn_about_id_order(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<UndoItem>],
) -> Result<()> {
    fn unstored_row(item: &PlannedItem<UndoItem>) -> Option<&WorkRow> {
        let row = item.facts.as_ref()?.recorded.row_before.as_ref()?;
        row.is_unstored.then_some(row)
    }

    if !tx.rules().sorts_by_id {
        return Ok(());
    }
    let rows = Vec::from_iter(planned.iter().filter_map(unstored_row));
    let queues = StreamQueues::fetch_for(tx, &rows).await?;
    for item in planned {
        let warning =
            unstored_row(item).and_then(|row| queues.id_order_warning(row, &BTreeSet::new()));
        item.warnings.extend(warning);
    }
    Ok(())
}

/// Positions the work row that the undo restores, if there is one, and adds the warnings about it.
fn plan_restored_row(
    tx: &ReadTx<'_>,
    item: &mut PlannedItem<UndoItem>,
    settings: UndoSettings,
    retention: Duration,
    limits: AttemptLimits,
) {
    let Some(facts) = &mut item.facts else { return };
    let Some(mut row) = facts.recorded.row_before.clone() else {
        return;
    };
    let now = tx.now();
    let limit = limits.of(row.table).overridden_by(settings.max_attempts);

    if row.is_parked() && !settings.reset_attempts {
        item.warnings
            .extend(attempt_limit::parked_past_limit_warning(
                &row,
                limit,
                tx.rules(),
            ));
    }

    if settings.method == UndoMethod::ReinsertRow {
        // Renew the time of an old row, as a replay does, or the service would delete it at once
        // (facts §6.11). An event that isn't stored yet keeps its place for as long as it can.
        let is_old = if row.is_unstored && tx.rules().has_inbox_chain {
            retention::deletion_warning(&row, None, retention, now, None).is_some()
        } else {
            facts.table == WorkTable::Inbox && row.created_at <= stale_arrival(now, retention)
        };
        if is_old {
            row.created_at = now;
        }
        facts.placed_at = Some(row.created_at);
    }

    warn_about_restored_row(tx, item, row, settings, retention, limit);
}

/// The message that runs again, or sooner, if an item is undone.
pub fn revived_message(
    facts: &UndoItem,
    settings: UndoSettings,
) -> Option<RunnableMessage<'static>> {
    let done = &facts.recorded;
    let dead_letter = done.dead_letter_id.filter(|_| facts.letter_exists);
    let dead_letter = dead_letter.map(MessageSource::DeadLetter);

    match settings.action {
        ChangeAction::Promote => {
            let row = done.row_before.as_ref()?;
            let route = Route::RestoredRow {
                is_renewed: facts.placed_at.is_some_and(|at| at != row.created_at),
                awaits_earlier_letters: settings.purpose != UndoPurpose::ReleaseOfRepair,
            };
            let release = if row.is_parked() {
                Release::Parked
            } else {
                Release::Revived
            };
            Some(RunnableMessage::new(dead_letter?, route).released_as(release))
        }
        ChangeAction::Hold | ChangeAction::GiveUp | ChangeAction::Edit
            if facts.may_be_recovered && !facts.returns_on_hold =>
        {
            let release = if facts.is_due {
                Release::Revived
            } else {
                Release::Reopened
            };
            let with_older = done.has_older;
            Some(
                RunnableMessage::new(dead_letter?, Route::RestoredLetter { with_older })
                    .released_as(release),
            )
        }
        _ if settings.method == UndoMethod::RestoreRow => {
            let is_sooner = done.row_before.as_ref()?.scheduled_for < done.scheduled_after;
            let release = match done.scheduled_after {
                Some(Instant::Infinity) => Release::Revived,
                _ => Release::Hastened,
            };
            let row = MessageSource::WorkRow(facts.table, done.row_id);
            let is_postponement =
                matches!(settings.action, ChangeAction::Park | ChangeAction::Retry);
            (is_sooner && is_postponement)
                .then(|| RunnableMessage::new(row, Route::Rescheduled).released_as(release))
        }
        // A note changes nothing else, and after the other changes the message could run already.
        _ => None,
    }
}

/// Warns about what withdrawing a message can't reverse: the side effects of the service's
/// recovery, and that its followers go on. Returns the items that have followers.
async fn warn_about_lasting_effects(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<UndoItem>],
    operation: Uuid,
) -> Result<BTreeSet<i32>> {
    let ordinals_in = |table: WorkTable| -> Vec<i32> {
        planned
            .iter()
            .filter_map(|item| item.facts.as_ref())
            .filter(|item| item.table == table && item.row_exists)
            .map(|item| item.recorded.ordinal)
            .collect()
    };
    let outbox = ordinals_in(WorkTable::Outbox);
    let projections = ordinals_in(WorkTable::Perspective);
    let added = undo::find_items_with_added_events(tx, operation, &outbox).await?;
    let followed = undo::find_items_with_followers(tx, operation, &outbox).await?;
    let rewinds = undo::find_items_with_rewinds(tx, operation, &projections).await?;

    for item in planned {
        let Some(facts) = &item.facts else { continue };
        if followed.contains(&facts.recorded.ordinal) {
            item.warnings.push(Warning::new(
                "Newer messages are waiting in its stream, and will run without it. Park them \
                 first if their order matters.",
                "Newer messages are waiting in their streams, and will run without them. Park \
                 those first if their order matters.",
            ));
        }
        if rewinds.contains(&facts.recorded.ordinal) {
            item.warnings.push(Warning::new(
                "The projection will still rewind to this event.",
                "The projections will still rewind to their events.",
            ));
        }
        if added.contains(&facts.recorded.ordinal) {
            item.warnings.push(Warning::new(
                "Requeuing the message added its event to the event store. That can't be undone.",
                "Requeuing them added their events to the event store. That can't be undone.",
            ));
        }
    }

    Ok(followed)
}

/// Warns if a restored row may run twice, be dead-lettered again or be deleted.
///
/// These are not objections, because the same would have happened without the change.
fn warn_about_restored_row(
    tx: &ReadTx<'_>,
    item: &mut PlannedItem<UndoItem>,
    row: WorkRow,
    settings: UndoSettings,
    retention: Duration,
    limit: AttemptLimit,
) {
    let current_schedule = item
        .facts
        .as_ref()
        .and_then(|item| item.recorded.scheduled_after);
    let restored_schedule = row.scheduled_for;

    // Warn about the next claim only if the undo brings it forward. It does not if the row will
    // wait at least as long as it does now, or gets its lease back.
    let runs_sooner = match settings.action {
        ChangeAction::Promote => {
            restored_schedule != Some(Instant::Infinity) && row.coalesce_group.is_none()
        }
        ChangeAction::Release => false,
        _ => current_schedule.is_some_and(|current_schedule| {
            restored_schedule.is_none_or(|restored_schedule| restored_schedule < current_schedule)
        }),
    };
    let is_leased = row.instance_id.is_some() && settings.method == UndoMethod::RestoreRow;

    if runs_sooner {
        item.warnings.extend(
            work_rows::object_if_at_most_once(&row).map(|objection| objection.to_warning()),
        );
        if !settings.reset_attempts {
            item.warnings
                .extend(attempt_limit::at_limit_warning(&row, limit));
        }
    }

    if !is_leased {
        let promote = work_rows::suggest_command("promote", row.message_id, None);
        item.warnings.extend(retention::deletion_warning(
            &row,
            restored_schedule,
            retention,
            tx.now(),
            tx.rules().can_dead_letter.then_some(promote),
        ));
    }
}
