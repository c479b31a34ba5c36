//! Compares the rows of an operation with the state in which it left them.

use std::collections::BTreeMap;

use uuid::Uuid;

use super::plan::UndoItem;
use super::{UndoMethod, UndoPurpose, UndoSettings};
use crate::base::instant::Instant;
use crate::changes::engine::side_effects;
use crate::domain::change::{ChangeAction, ItemTarget, PlannedItem};
use crate::domain::diagnosis::describe_queue;
use crate::domain::effect::Effect;
use crate::domain::objection::{Objection, ObjectionCode};
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::invocation::suggest::command;
use crate::store::operator::undo::{self, DoneItem};
use crate::store::service::writes::result_check::{self, ByOrdinal, RowDifference};
use crate::store::{ReadTx, Statement};

/// Whether an undo would skip all items of an operation, because their rows have changed since.
pub async fn is_too_late(
    tx: &mut ReadTx<'_>,
    operation: Uuid,
    action: ChangeAction,
) -> Result<bool> {
    let Some(settings) = UndoSettings::new(operation, action) else {
        return Ok(false);
    };

    let items = undo::fetch_all_done_items(tx, operation).await?;
    let drift = RowDrift::read(tx, items.iter(), settings).await?;
    let has_items = !items.is_empty();
    let mut planned = items.into_iter().filter_map(|done| {
        let table = done.work_table?;
        Some(drift.plan_item(done.message_id, done, table, settings))
    });
    Ok(has_items && planned.all(|item| !item.objections.is_empty()))
}

/// The differences between the current rows and the state that the operation left.
pub(super) struct RowDrift {
    rows: ByOrdinal<RowDifference>,
    letters: ByOrdinal<RowDifference>,
}

impl RowDrift {
    /// The queries behind [`read`](Self::read), for prefetching.
    pub fn queries<'d>(
        tx: &ReadTx<'_>,
        items: impl Iterator<Item = &'d DoneItem> + Clone,
        settings: UndoSettings,
    ) -> Vec<Statement> {
        // `None` stands for the dead letters.
        let mut tables = Vec::new();
        if settings.method.touches_work_row() {
            tables.extend(WorkTable::ALL.map(Some));
        }
        if settings.method != UndoMethod::RestoreRow {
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
                    settings.operation,
                    &ordinals,
                ));
            }
        }
        queries
    }

    pub async fn read(
        tx: &mut ReadTx<'_>,
        items: impl Iterator<Item = &DoneItem> + Clone,
        settings: UndoSettings,
    ) -> Result<Self> {
        let mut drift = Self {
            rows: BTreeMap::new(),
            letters: BTreeMap::new(),
        };

        if settings.method.touches_work_row() {
            for table in WorkTable::ALL {
                let ordinals: Vec<i32> = items
                    .clone()
                    .filter(|done| done.work_table == Some(table))
                    .map(|done| done.ordinal)
                    .collect();
                let rows =
                    result_check::compare_rows(tx, table, settings.operation, &ordinals).await?;
                drift.rows.extend(rows);
            }
        }

        if settings.method != UndoMethod::RestoreRow {
            let ordinals: Vec<i32> = items.map(|done| done.ordinal).collect();
            drift.letters =
                result_check::compare_dead_letters(tx, settings.operation, &ordinals).await?;
        }

        Ok(drift)
    }

    pub fn plan_item(
        &self,
        requested_id: Uuid,
        done: DoneItem,
        table: WorkTable,
        settings: UndoSettings,
    ) -> PlannedItem<UndoItem> {
        let row = self.rows.get(&done.ordinal);
        let letter = self.letters.get(&done.ordinal);
        let letter_exists = letter.is_some_and(|letter| letter.here);
        let is_due = letter.is_some_and(|letter| letter.due);
        let objection = if done.is_undone {
            Some(Objection::new(
                ObjectionCode::AlreadyUndone,
                "it has already been undone",
            ))
        } else {
            object_if_changed_since(&done, table, row, letter, settings)
        };

        PlannedItem {
            requested_id,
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
                .filter_map(side_effects::undo_warning)
                .collect(),
            effects: vec![describe_effect(
                &done,
                table,
                letter_exists,
                is_due,
                settings,
            )],
            facts: Some(UndoItem {
                is_due,
                may_be_recovered: letter.is_some_and(|letter| letter.may_run),
                recorded: done,
                table,
                row_exists: row.is_some_and(|row| row.here),
                letter_exists,
                placed_at: None,
                ended_postponement: None,
                returns_on_hold: false,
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
    settings: UndoSettings,
) -> Option<Objection> {
    if !matches!(
        settings.method,
        UndoMethod::RestoreRow | UndoMethod::RemoveRow
    ) && !done.has_dead_letter_after_image
    {
        return Some(Objection::new(
            ObjectionCode::NotRecorded,
            "it was changed by an older version of whizbang, which did not record the dead \
             letter's resulting state",
        ));
    }

    if let Some(operation) = done.later_replay {
        let message = format!("It has been replayed again since then, by operation {operation}.");
        return Some(Objection::new(ObjectionCode::MovedOn, message));
    }

    let message = if done.handed_over {
        if letter.is_some_and(|letter| letter.here && letter.columns.is_empty()) {
            return None;
        }
        "the service has picked it up since then".to_owned()
    } else {
        // A note or a deployment's sweep changes the dead letter, but the message must still return.
        let letter = match settings.purpose {
            UndoPurpose::EndOfWaves => None,
            UndoPurpose::Requested | UndoPurpose::ReleaseOfRepair => letter,
        };
        row.and_then(|row| describe_row_change(row, table, settings.method))
            .or_else(|| describe_dead_letter_change(letter?, settings.method))?
    };
    let mut objection = Objection::new(ObjectionCode::MovedOn, message);
    if settings.method == UndoMethod::RemoveRow && row.is_some_and(|row| row.here) {
        let promote = command!("promote {}", done.message_id);
        objection
            .about_one
            .push(format!("Use {promote} to take it out of its queue."));
    }
    Some(objection)
}

/// Describes a change of the work row that prevents the undo.
fn describe_row_change(
    row: &RowDifference,
    table: WorkTable,
    method: UndoMethod,
) -> Option<String> {
    let queue = describe_queue(table, None);
    match method {
        UndoMethod::RestoreRow | UndoMethod::RemoveRow | UndoMethod::RemoveEditedRow
            if !row.here =>
        {
            Some(format!("its row is no longer in {queue}"))
        }
        UndoMethod::RestoreRow | UndoMethod::RemoveRow | UndoMethod::RemoveEditedRow => {
            describe_changed_columns("its row", row)
        }
        UndoMethod::ReinsertRow if row.here => Some(format!("its message is back in {queue}")),
        UndoMethod::ReinsertRow | UndoMethod::RestoreDeadLetter | UndoMethod::RemoveDeadLetter => {
            None
        }
    }
}

/// Describes a change of the dead letter that prevents the undo.
fn describe_dead_letter_change(letter: &RowDifference, method: UndoMethod) -> Option<String> {
    match method {
        UndoMethod::RestoreRow => None,
        _ if letter
            .columns
            .iter()
            .any(|column| column == "last_recovery_at") =>
        {
            Some("it has been requeued since then".to_owned())
        }
        _ if letter.here => describe_changed_columns("its dead letter", letter),
        // If the service has deleted the dead letter since, it is recreated.
        UndoMethod::RemoveRow | UndoMethod::RemoveEditedRow => None,
        UndoMethod::ReinsertRow | UndoMethod::RestoreDeadLetter | UndoMethod::RemoveDeadLetter => {
            Some("its dead letter no longer exists".to_owned())
        }
    }
}

fn describe_changed_columns(subject: &str, difference: &RowDifference) -> Option<String> {
    if difference.columns.is_empty() {
        return None;
    }
    let columns = difference.columns.join(", ");
    Some(format!(
        "{subject} has changed since then (different {columns})"
    ))
}

fn describe_effect(
    done: &DoneItem,
    table: WorkTable,
    letter_exists: bool,
    is_due: bool,
    settings: UndoSettings,
) -> Effect {
    let action = settings.action.name();
    let queue = describe_queue(table, None);
    match settings.method {
        UndoMethod::RestoreRow => match done.row_before.as_ref().and_then(|it| it.scheduled_for) {
            None => Effect::new(
                format!("It is not delayed, as before the {action}."),
                format!("They are not delayed, as before the {action}."),
            ),
            Some(Instant::Infinity) => Effect::new(
                format!("It is parked, as before the {action}."),
                format!("They are parked, as before the {action}."),
            ),
            Some(time) => Effect::new(
                format!(
                    "It is scheduled for {}, as before the {action}.",
                    time.date_and_time()
                ),
                format!("They return to the schedules that they had before the {action}."),
            ),
        },
        UndoMethod::ReinsertRow => Effect::new(
            format!("It returns to {queue}. Its dead letter is removed."),
            format!("They return to {queue}. Their dead letters are removed."),
        ),
        UndoMethod::RemoveRow if done.handed_over && is_due => Effect::risk(
            "Its dead letter is restored. It was pending before the replay, so the service may \
             still retry it unless you hold it.",
            "Their dead letters are restored. They were pending before the replay, so the service \
             may still retry them unless you hold them.",
        ),
        UndoMethod::RemoveRow if done.handed_over => Effect::new(
            "The request to requeue it is cancelled. Its dead letter is restored.",
            "The requests to requeue them are cancelled. Their dead letters are restored.",
        ),
        UndoMethod::RemoveRow if letter_exists => Effect::new(
            format!("It leaves {queue}. Its dead letter is restored."),
            format!("They leave {queue}. Their dead letters are restored."),
        ),
        UndoMethod::RemoveEditedRow if letter_exists => Effect::new(
            format!(
                "The edited copy {} leaves {queue}. The dead letter is restored.",
                done.row_id
            ),
            format!("The edited copies leave {queue}. The dead letters are restored."),
        ),
        UndoMethod::RemoveRow | UndoMethod::RemoveEditedRow => Effect::new(
            format!(
                "It leaves {queue}. Its dead letter is recreated, because the service had deleted \
                 it."
            ),
            format!(
                "They leave {queue}. Their dead letters are recreated, because the service had \
                 deleted them."
            ),
        ),
        UndoMethod::RestoreDeadLetter => Effect::new(
            format!("It returns to the state that it had before the {action}."),
            format!("They return to the states that they had before the {action}."),
        ),
        UndoMethod::RemoveDeadLetter => Effect::new(
            "The dead letter is removed.",
            "The dead letters are removed.",
        ),
    }
}
