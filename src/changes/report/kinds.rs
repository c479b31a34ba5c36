//! The reports that changes print, with their rows and columns.

use serde_json::Value;
use uuid::Uuid;

use crate::changes::assessment::Group;
use crate::domain::change::{Action, Outcome};
use crate::store::record::bulk::ResultGroup;
use crate::view::{Cell, Column, Field, Kind, Shape};

pub struct ItemRow {
    pub(super) action: Action,
    pub(super) outcome: Outcome,
}

pub struct PlanRow {
    pub(super) operation: Option<Uuid>,
    pub(super) group: Group,
}

pub struct ResultRow {
    pub(super) operation: Option<Uuid>,
    pub(super) ended: ResultGroup,
}

const COLUMNS: &[Field<ItemRow>] = &[
    Column::new(
        "id",
        "the id as it was given; `-o ids` has only those of items that are done, in a preview pending",
    )
    .shows(|item| item.outcome.named.as_str().into()),
    Column::new("action", "what was asked for").wide().shows(|item| item.action.name().into()),
    Column::new("table", "outbox, inbox, perspective or broker")
        .shows(|item| item.outcome.target.as_ref().map(|target| target.source_table.clone()).into()),
    Column::new("result", "done, skipped, failed or pending; in a preview pending means: would be done")
        .ids_of(&["done", "pending"])
        .shows(|item| item.outcome.result.name().into()),
    Column::new("code", "why not, stable").shows(|item| item.outcome.code.clone().into()),
    Column::new("message_id", "the message (event_work_id of a perspective event)")
        .wide()
        .shows(|item| item.outcome.target.as_ref().map(|target| target.message_id).into()),
    Column::new("dead_letter_id", "the dead letter, where there is one")
        .wide()
        .shows(|item| item.outcome.target.as_ref().and_then(|target| target.dead_letter_id).into()),
    Column::new("stream_id", "the stream")
        .wide()
        .shows(|item| item.outcome.target.as_ref().and_then(|target| target.stream_id).into()),
    Column::new("lost", "columns of a replayed row that could not be restored")
        .wide()
        .shows(|item| lost(&item.outcome)),
    Column::new("after", "what describes the row after the change").wide().shows(|item| {
        match &item.outcome.after {
            Value::Null => Cell::None,
            after => Cell::Json(after.clone()),
        }
    }),
    Column::new("warnings", "what to know about it (on standard error beside a table)")
        .wide()
        .shows(|item| Cell::List(item.outcome.warnings.clone())),
    Column::new("message", "what was done, or why not")
        .whole()
        .shows(|item| item.outcome.message.as_str().into()),
];

const TOTALS: &[(&str, &str)] = &[
    (
        "operation_id",
        "the operation in the record (not in a preview); null without items, which leave no record",
    ),
    ("action", "what was asked for"),
    ("overrides", "override flags in force"),
    ("matched", "items: done + skipped + failed + pending"),
    ("done", "items changed"),
    ("skipped", "items left alone because of their state"),
    ("failed", "ids that name no row or several, and rows the server refused to change"),
    ("pending", "in a preview: items that would be changed"),
];

pub static KIND: Kind<ItemRow> = Kind {
    name: "change",
    version: 1,
    doc: "One item of a change with what became of it",
    columns: COLUMNS,
    id: "id",
    shape: Shape::Advice,
    summary: TOTALS,
};

/// The report of a dry run.
pub static PREVIEW: Kind<ItemRow> = Kind {
    name: "preview",
    version: 1,
    doc: "One item of a change that was not made, with what would become of it",
    columns: COLUMNS,
    id: "id",
    shape: Shape::Advice,
    summary: TOTALS,
};

pub static PLAN: Kind<PlanRow> = Kind {
    name: "plan",
    version: 1,
    doc: "Something that items of a planned change have in common",
    columns: &[
        Column::new("operation_id", "the planned operation; null where the plan is not kept").wide()
            .shows(|row| row.operation.into()),
        Column::new(
            "by",
            "all, table, reason, type, canary (done first), streams, signature, objection (what keeps items from being done), warning, would be done, or sample",
        )
        .shows(|row| row.group.by.into()),
        Column::new("value", "the table, the reason, .., the code of the objection")
            .shows(|row| row.group.value.as_str().into()),
        Column::new("count", "how many").right()
            .shows(|row| row.group.span.count.into()),
        Column::new("at_least", "whether there may be more: not all items were judged within the time limit")
            .shows(|row| row.group.at_least.into()),
        Column::new("oldest_at", "when the oldest died, or was stored")
            .shows(|row| row.group.span.oldest_at.into()),
        Column::new("newest_at", "when the newest died, or was stored")
            .shows(|row| row.group.span.newest_at.into()),
    ],
    id: "operation_id",
    shape: Shape::List,
    summary: &[
        ("operation_id", "the planned operation; null where the plan is not kept"),
        ("action", "what was asked for"),
        ("matched", "items"),
        (
            "digest",
            "over action, parameters and items: the same plan has the same; null where the items were only counted",
        ),
        ("judged", "items looked at one by one within the time limit"),
        ("ready", "of these, those that would be changed"),
    ],
};

pub static RESULTS: Kind<ResultRow> = Kind {
    name: "operation-results",
    version: 1,
    doc: "Items of an operation that ended alike",
    columns: &[
        Column::new("operation_id", "the operation").wide().shows(|row| row.operation.into()),
        Column::new("result", "done, skipped, failed or pending")
            .shows(|row| row.ended.result.clone().into()),
        Column::new("code", "why not, stable").shows(|row| row.ended.code.clone().into()),
        Column::new("count", "how many").right().shows(|row| row.ended.count.into()),
        Column::new("message", "of the first of them: what was done, or why not")
            .whole()
            .shows(|row| row.ended.message.clone().into()),
    ],
    id: "operation_id",
    shape: Shape::Advice,
    summary: &[
        (
            "operation_id",
            "the operation in the record; null where nothing was selected, which leaves no record",
        ),
        ("action", "what was asked for"),
        ("matched", "items: done + skipped + failed + pending"),
        ("done", "items changed"),
        ("skipped", "items left alone because of their state, or left undone by a cancel"),
        ("failed", "ids that name no row or several, and rows the server refused to change"),
        ("pending", "items left to do"),
        (
            "warnings",
            "what is to be known of the items that were just done: count, id of the first and message of each kind; else null",
        ),
    ],
};

/// The columns that could not be restored, for verbs that restore rows.
fn lost(outcome: &Outcome) -> Cell {
    let names = outcome.after.get("lost").and_then(Value::as_array);
    let text = |name: &Value| name.as_str().map(str::to_owned);
    names.map_or(Cell::None, |names| Cell::List(names.iter().filter_map(text).collect()))
}
