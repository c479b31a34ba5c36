//! Plans an undo: the effect on each item, and the objections to it.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use super::{Options, UndoMethod};
use crate::base::instant::Instant;
use crate::changes::engine::side_effects;
use crate::changes::verbs;
use crate::changes::verbs::guards::{handover, rerun};
use crate::changes::verbs::work_rows::{self, attempt_limit, retention};
use crate::domain::change::{Action, Objection, Planned, Target};
use crate::domain::replay::earlier::Requeue;
use crate::domain::rerun::Route;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::invocation::suggest::command;
use crate::store::operator::retention as retained;
use crate::store::operator::undo::{self, DoneItem};
use crate::store::service::health::instances;
use crate::store::service::messages::rerun::{EvidenceById, ask_of_dead_letters};
use crate::store::service::writes::result_check::{self, ByOrdinal, RowDifference};
use crate::store::service::{dead_letters, service_settings};
use crate::store::{ReadTx, Statement};

/// A recorded item, with the current state of its rows.
#[derive(Clone, Debug)]
pub struct Item {
    pub done: DoneItem,
    pub table: WorkTable,
    /// Whether the work row is in `table` now.
    pub row_here: bool,
    /// Whether the dead letter still exists.
    pub letter_here: bool,
    /// Whether the service will recover the dead letter by itself after the undo.
    pub due: bool,
    /// The `created_at` or `received_at` for a row that is requeued.
    pub placed_at: Option<Instant>,
}

/// Reads the recorded items, and compares their rows with what the operation left.
pub async fn find(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    options: Options,
) -> Result<Vec<Planned<Item>>> {
    let by_message = options.method.by_message();
    let mut named: BTreeMap<Uuid, Vec<DoneItem>> = BTreeMap::new();
    for done in undo::done(tx, options.operation, ids, by_message).await? {
        let id = if by_message {
            Some(done.message_id)
        } else {
            done.dead_letter_id
        };
        if let Some(id) = id {
            named.entry(id).or_default().push(done);
        }
    }

    // A message can be in two tables, and then has two items. Each repetition of its id takes the
    // next one.
    let mut chosen = Vec::with_capacity(ids.len());
    for id in ids {
        let items = named.get_mut(id).filter(|items| !items.is_empty());
        chosen.push(items.map(|items| {
            let next = items.iter().position(|item| !item.undone).unwrap_or(0);
            if items.len() > 1 {
                items.remove(next)
            } else {
                items[next].clone()
            }
        }));
    }

    let mut questions = Drift::questions(tx, chosen.iter().flatten(), options);
    questions.push(retained::ask_pruned(tx, options.operation));
    let streams = withdrawn_from(chosen.iter().flatten(), options.action);
    if !streams.is_empty() {
        questions.push(undo::ask_requeued_since(options.operation, &streams));
    }

    tx.foresee(questions).await;

    let requeued_since = undo::requeued_since(tx, options.operation, &streams).await?;
    let drift = Drift::read(tx, chosen.iter().flatten(), options).await?;
    let pruned = retained::pruned(tx, options.operation).await?;
    let planned = ids.iter().zip(chosen).map(|(&id, done)| {
        let unknown = || Planned::unknown(id, "the operation did not change it");
        let Some(done) = done else { return unknown() };
        if !done.has_image && options.method != UndoMethod::Remove && pruned.is_none() {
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

        if let Some(pruned) =
            pruned.filter(|_| item.facts.as_ref().is_some_and(|item| !item.done.has_image))
        {
            let message = format!("its saved row was {pruned}");
            item.objections = vec![Objection::new("pruned", message)];
        }

        item
    });

    Ok(planned.collect())
}

/// The streams from which undoing `action` withdraws a message that was going to run.
fn withdrawn_from<'a>(items: impl Iterator<Item = &'a DoneItem>, action: Action) -> BTreeSet<Uuid> {
    match action {
        Action::Replay
        | Action::Unhold
        | Action::RetryByService
        | Action::Sweep
        | Action::ReleaseCohort => items.filter_map(|item| item.stream_id).collect(),
        _ => BTreeSet::new(),
    }
}

pub async fn plan(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    options: Options,
) -> Result<Vec<Planned<Item>>> {
    let done = undo::ask_done(options.operation, ids, options.method.by_message());
    tx.foresee(vec![done, service_settings::ask_inbox_retention(tx)])
        .await;

    let mut planned = find(tx, ids, options).await?;
    let retention = service_settings::stuck_inbox_retention(tx).await?;
    let young = tx.now().saturating_sub(retention / 2);
    for item in &mut planned {
        if item
            .objections
            .iter()
            .any(|objection| objection.code == "pruned")
        {
            continue;
        }

        if let Some((row, table)) = item
            .facts
            .as_ref()
            .and_then(|item| Some((item.done.row.clone()?, item.table)))
        {
            if row.parked() {
                item.warnings.extend(
                    attempt_limit::fate_while_parked(&row, tx.capabilities())
                        .filter(|_| !options.reset_attempts),
                );
            }

            if options.method == UndoMethod::PutBack {
                // Renew the time of an old row, as a replay does, or the service would delete it at
                // once (facts §6.11).
                let old = table == WorkTable::Inbox && row.created_at < young;
                let placed_at = if old { tx.now() } else { row.created_at };
                if let Some(facts) = &mut item.facts {
                    facts.placed_at = Some(placed_at);
                }

                warn_of_fate(
                    item,
                    WorkRow {
                        created_at: placed_at,
                        ..row
                    },
                    options,
                    retention,
                    tx.now(),
                );
            } else {
                warn_of_fate(item, row, options, retention, tx.now());
            }
        }
    }

    check_rerun(tx, &mut planned, options).await?;
    if options.method.takes_out() {
        warn_of_what_stays(tx, &mut planned, options.operation).await?;
    }

    Ok(planned)
}

/// Checks the messages that the undo would make runnable, and refuses to touch anything of a purged
/// stream.
async fn check_rerun(
    tx: &mut ReadTx<'_>,
    planned: &mut [Planned<Item>],
    options: Options,
) -> Result<()> {
    // A note changes nothing about whether its message runs, and neither does a change to a dead
    // letter that was due.
    let revives = matches!(
        options.action,
        Action::Promote | Action::Hold | Action::GiveUp | Action::Edit
    );
    let route = if options.method == UndoMethod::PutBack {
        Route::InPlace
    } else {
        Route::Recovery
    };
    let letter = |item: &Planned<Item>| {
        let facts = item.facts.as_ref()?;
        let runs = revives && (route == Route::InPlace || facts.due);
        facts
            .done
            .dead_letter_id
            .filter(|_| runs && facts.letter_here && item.objections.is_empty())
    };
    let letters: Vec<Option<Uuid>> = planned.iter().map(letter).collect();
    let ids: Vec<Uuid> = letters.iter().copied().flatten().collect();

    if !ids.is_empty() {
        let mut questions = dead_letters::ask_history(tx, &ids);
        questions.extend(dead_letters::ask_state(&ids));
        questions.extend([instances::ask(tx), ask_of_dead_letters(&ids)]);
        tx.foresee(questions).await;
    }

    // Other undos only hand a dead letter back to the service, in the state in which the service
    // had it.
    let requeue =
        (route == Route::InPlace && options.checks_earlier_letters).then_some(Requeue::Now);
    let evidence = rerun::check_dead_letters(tx, planned, route, requeue, letter).await?;
    object_to_second_run(tx, planned, &letters, &evidence, options.action).await?;

    let unparked = |item: &Item| {
        let was_parked = item.done.scheduled_after == Some(Instant::Infinity);
        let will_run = item.done.row.as_ref().is_some_and(|row| !row.parked());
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
async fn warn_of_what_stays(
    tx: &mut ReadTx<'_>,
    planned: &mut [Planned<Item>],
    operation: Uuid,
) -> Result<()> {
    let of = |table: WorkTable| -> Vec<i32> {
        let items = planned.iter().filter_map(|item| item.facts.as_ref());
        items
            .filter(|item| item.table == table && item.row_here)
            .map(|item| item.done.ordinal)
            .collect()
    };
    let outbox = of(WorkTable::Outbox);
    let projections = of(WorkTable::Perspective);
    let added = undo::events_added(tx, operation, &outbox).await?;
    let rewinds = undo::rewinds(tx, operation, &projections).await?;

    for item in planned {
        if item
            .facts
            .as_ref()
            .is_some_and(|item| rewinds.contains(&item.done.ordinal))
        {
            item.warnings
                .push("the projection will still rewind to this event".to_owned());
        }

        if item
            .facts
            .as_ref()
            .is_some_and(|item| added.contains(&item.done.ordinal))
        {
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
struct Drift {
    rows: ByOrdinal<RowDifference>,
    letters: ByOrdinal<RowDifference>,
}

impl Drift {
    /// The queries behind [`read`](Self::read), for prefetching.
    fn questions<'d>(
        tx: &ReadTx<'_>,
        items: impl Iterator<Item = &'d DoneItem> + Clone,
        options: Options,
    ) -> Vec<Statement> {
        let rows = WorkTable::ALL
            .into_iter()
            .filter(|_| options.method.has_row())
            .map(Some);
        let letters = (options.method != UndoMethod::Row).then_some(None);

        let ask = |table: Option<WorkTable>| {
            let of_table = items
                .clone()
                .filter(|done| table.is_none() || done.work_table == table);
            let ordinals: Vec<i32> = of_table.map(|done| done.ordinal).collect();
            (!ordinals.is_empty())
                .then(|| result_check::ask(tx, table, options.operation, &ordinals))
        };

        rows.chain(letters).filter_map(ask).collect()
    }

    async fn read(
        tx: &mut ReadTx<'_>,
        items: impl Iterator<Item = &DoneItem> + Clone,
        options: Options,
    ) -> Result<Self> {
        let mut drift = Self {
            rows: BTreeMap::new(),
            letters: BTreeMap::new(),
        };

        if options.method.has_row() {
            for table in WorkTable::ALL {
                let of_table = items.clone().filter(|done| done.work_table == Some(table));
                let ordinals: Vec<i32> = of_table.map(|done| done.ordinal).collect();
                drift
                    .rows
                    .extend(result_check::rows(tx, table, options.operation, &ordinals).await?);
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
        options: Options,
    ) -> Planned<Item> {
        let row = self.rows.get(&done.ordinal);
        let letter = self.letters.get(&done.ordinal);
        let letter_here = letter.is_some_and(|letter| letter.here);
        let objection = if done.undone {
            Some(Objection::new(
                "already-undone",
                "it has already been undone",
            ))
        } else {
            moved_on(&done, table, row, letter, options)
        };

        Planned {
            named,
            target: Some(Target {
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
            facts: Some(Item {
                due: letter.is_some_and(|letter| letter.due),
                done,
                table,
                row_here: row.is_some_and(|row| row.here),
                letter_here,
                placed_at: None,
            }),
        }
    }
}

/// Objects if the row or the dead letter is no longer as the operation left it.
fn moved_on(
    done: &DoneItem,
    table: WorkTable,
    row: Option<&RowDifference>,
    letter: Option<&RowDifference>,
    options: Options,
) -> Option<Objection> {
    let moved = |what: String| Some(Objection::new("moved-on", what));
    let differs = |what: &str, changed: &RowDifference| {
        (!changed.columns.is_empty()).then(|| {
            format!(
                "{what} has changed since then (different {})",
                changed.columns.join(", ")
            )
        })
    };

    if !matches!(options.method, UndoMethod::Row | UndoMethod::TakeOut) && !done.has_left {
        return Some(Objection::new(
            "not-recorded",
            "it was changed by an older version of whizbang, which did not record the dead \
             letter's resulting state",
        ));
    }

    if done.handed_over {
        let as_left = letter.is_some_and(|letter| letter.here && letter.columns.is_empty());
        return if as_left {
            None
        } else {
            moved("the service has picked it up since then".to_owned())
        };
    }

    let table = table.name();
    match (options.method, row) {
        (UndoMethod::Row | UndoMethod::TakeOut | UndoMethod::Unsend, Some(row)) if !row.here => {
            return moved(format!("its row is no longer in the {table}"));
        }
        (UndoMethod::Row | UndoMethod::TakeOut | UndoMethod::Unsend, Some(row))
            if !row.columns.is_empty() =>
        {
            return moved(differs("its row", row)?);
        }
        (UndoMethod::PutBack, Some(row)) if row.here => {
            return moved(format!("its message is back in the {table}"));
        }
        _ => {}
    }

    match (options.method, letter) {
        (UndoMethod::PutBack | UndoMethod::Letter | UndoMethod::Remove, Some(letter))
            if !letter.here =>
        {
            moved("its dead letter no longer exists".to_owned())
        }
        (UndoMethod::Row, _) | (_, None) => None,
        // If the service has deleted the dead letter since, it is recreated.
        (UndoMethod::TakeOut | UndoMethod::Unsend, Some(letter)) if !letter.here => None,
        (_, Some(letter)) => differs("its dead letter", letter).and_then(moved),
    }
}

fn effect(done: &DoneItem, table: WorkTable, letter_here: bool, options: Options) -> String {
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
        UndoMethod::TakeOut | UndoMethod::Unsend if letter_here => {
            let what = if options.method == UndoMethod::Unsend {
                format!("message {} ", done.row_id)
            } else {
                String::new()
            };
            format!("{what}removed from the {table}; dead letter restored")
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
    item: &mut Planned<Item>,
    row: WorkRow,
    options: Options,
    retention: std::time::Duration,
    now: Instant,
) {
    let after = item
        .facts
        .as_ref()
        .and_then(|item| item.done.scheduled_after);
    let due = row.scheduled_for;

    // Warn about the next claim only if the undo brings it forward. It does not if the row will
    // wait at least as long as it does now, or gets its lease back.
    let sooner = match options.action {
        Action::Promote => due != Some(Instant::Infinity) && row.coalesce_group.is_none(),
        Action::Release => false,
        _ => due.is_none_or(|due| after.is_some_and(|after| due < after)) && after.is_some(),
    };
    let leased = row.instance_id.is_some() && options.method == UndoMethod::Row;

    if sooner {
        item.warnings
            .extend(work_rows::at_most_once(&row).map(|objection| objection.message));
        if !options.reset_attempts && row.is_at_cap(options.max_attempts) {
            item.warnings
                .push(attempt_limit::fate(&row, options.max_attempts));
        }
    }

    if !leased {
        item.warnings
            .extend(retention::fate(&row, due, retention, now, None));
    }
}

/// Objects if the undo would make a message run twice, because it can run from another dead letter
/// or has come back since. `letters` has the dead letter of each item that would run.
async fn object_to_second_run(
    tx: &mut ReadTx<'_>,
    planned: &mut [Planned<Item>],
    letters: &[Option<Uuid>],
    evidence: &EvidenceById,
    action: Action,
) -> Result<()> {
    let relevant_codes: &[&str] = match action {
        Action::Promote => &["ran-since"],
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

    let mut found = verbs::dead_letters::find(tx, &ids, false).await?;
    tx.foresee(dead_letters::ask_history(tx, &ids)).await;
    handover::object(tx, &mut found, evidence).await?;

    let mut objections: BTreeMap<Uuid, Vec<Objection>> = found
        .into_iter()
        .map(|item| (item.named, item.objections))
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
