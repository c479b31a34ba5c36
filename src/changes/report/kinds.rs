//! The reports that changes print, with their rows and columns.

use serde_json::Value;
use uuid::Uuid;

use crate::changes::engine::preview::PlanGroup;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemTarget};
use crate::domain::redact::redact_row;
use crate::output::format::{Cell, Column, Field, ReportKind, ReportShape};
use crate::store::operator::bulk::ResultGroup;

pub struct ChangeItemRow {
    pub(super) action: ChangeAction,
    pub(super) outcome: ItemOutcome,
}

impl ChangeItemRow {
    fn target(&self) -> Option<&ItemTarget> {
        self.outcome.target.as_ref()
    }
}

pub struct PlanRow {
    pub(super) operation: Option<Uuid>,
    pub(super) group: PlanGroup,
}

pub struct ResultRow {
    pub(super) operation: Option<Uuid>,
    pub(super) group: ResultGroup,
}

const ITEM_COLUMNS: &[Field<ChangeItemRow>] = &[
    Column::new(
        "id",
        "the id as specified; `-o ids` prints only items that are done (in a preview, pending)",
    )
    .with_cell(|item| item.outcome.requested_id.as_str().into()),
    Column::new("action", "the requested action")
        .wide_only()
        .with_cell(|item| item.action.name().into()),
    Column::new("table", "outbox, inbox, perspective or broker").with_cell(|item| {
        item.target()
            .map(|target| target.source_table.as_str())
            .into()
    }),
    Column::new(
        "result",
        "done, skipped, failed or pending; in a preview, pending means the item would be changed",
    )
    .ids_only_for(&["done", "pending"])
    .with_cell(|item| item.outcome.result.name().into()),
    Column::new("code", "stable code for why the item was not changed")
        .with_cell(|item| item.outcome.code.clone().into()),
    Column::new(
        "message_id",
        "the message id (event_work_id for a perspective event)",
    )
    .wide_only()
    .with_cell(|item| item.target().map(|target| target.message_id).into()),
    Column::new("dead_letter_id", "the dead letter id, if any")
        .wide_only()
        .with_cell(|item| {
            item.target()
                .and_then(|target| target.dead_letter_id)
                .into()
        }),
    Column::new("stream_id", "the stream id")
        .wide_only()
        .with_cell(|item| item.target().and_then(|target| target.stream_id).into()),
    Column::new(
        "lost",
        "columns of a replayed row that could not be restored",
    )
    .wide_only()
    .with_cell(|item| lost_columns_cell(&item.outcome)),
    Column::new("after", "the state of the row after the change")
        .wide_only()
        .with_cell(|item| match &item.outcome.after {
            Value::Null => Cell::None,
            after => Cell::Json(redact_row(after.clone())),
        }),
    Column::new(
        "warnings",
        "warnings about the item; table output prints the important ones to standard error",
    )
    .wide_only()
    .with_cell(|item| {
        let warnings = item.outcome.warnings.iter();
        Cell::List(
            warnings
                .map(|warning| warning.about_one.to_string())
                .collect(),
        )
    }),
    Column::new("message", "what was done, or why the item was not changed")
        .no_truncate()
        .with_cell(|item| item.outcome.message().into()),
];

const ITEM_SUMMARY_FIELDS: &[(&str, &str)] = &[
    (
        "operation_id",
        "the operation id in the audit log (not in a preview); null if there were no items, \
         because nothing is logged then",
    ),
    ("action", "the requested action"),
    ("overrides", "override flags in effect"),
    ("matched", "items: done + skipped + failed + pending"),
    ("done", "items changed"),
    ("skipped", "items skipped because of their state"),
    (
        "failed",
        "ids that match no row or several rows, and rows the server refused to change",
    ),
    (
        "pending",
        "items remaining; in a preview, items that would be changed",
    ),
    ("ready", "only in a preview: the same as pending"),
    ("judged", "only in a preview: the same as matched"),
];

/// The report of a change by ids.
pub static CHANGE: ReportKind<ChangeItemRow> = ReportKind {
    name: "change",
    version: 1,
    doc: "The result of a change for one item",
    columns: ITEM_COLUMNS,
    id: "id",
    shape: ReportShape::List,
    summary: ITEM_SUMMARY_FIELDS,
};

/// The report of a dry run by ids.
pub static PREVIEW: ReportKind<ChangeItemRow> = ReportKind {
    name: "preview",
    version: 1,
    doc: "The expected result of a change for one item, in a preview",
    columns: ITEM_COLUMNS,
    id: "id",
    shape: ReportShape::List,
    summary: ITEM_SUMMARY_FIELDS,
};

/// The report of a planned change, by group of items.
pub static PLAN: ReportKind<PlanRow> = ReportKind {
    name: "plan",
    version: 2,
    doc: "A group of items in a planned change",
    columns: &[
        Column::new(
            "operation_id",
            "the id of the planned operation; null if the plan is not saved",
        )
        .wide_only()
        .with_cell(|row| row.operation.into()),
        Column::new(
            "by",
            "all, table, reason, type, canary (changed first), streams, signature, objection (why \
             items would be skipped), warning, would be done, or sample",
        )
        .with_cell(|row| row.group.property.into()),
        Column::new(
            "value",
            "the value the group shares, such as a table, reason or objection code",
        )
        .with_cell(|row| row.group.value.as_str().into()),
        Column::new("count", "number of items")
            .align_right()
            .with_cell(|row| row.group.span.count.into()),
        Column::new(
            "at_least",
            "whether the count is a lower bound, because only a sample was checked",
        )
        .with_cell(|row| row.group.is_lower_bound.into()),
        Column::new(
            "oldest_at",
            "when the oldest item was dead-lettered or stored",
        )
        .with_cell(|row| row.group.span.oldest_at.into()),
        Column::new(
            "newest_at",
            "when the newest item was dead-lettered or stored",
        )
        .with_cell(|row| row.group.span.newest_at.into()),
    ],
    id: "operation_id",
    shape: ReportShape::List,
    summary: &[
        (
            "operation_id",
            "the id of the planned operation; null if the plan is not saved",
        ),
        ("action", "the requested action"),
        ("matched", "items: done + skipped + failed + pending"),
        ("done", "always 0"),
        ("skipped", "checked items that would be skipped"),
        (
            "failed",
            "checked items that match no row, or that the server would refuse to change",
        ),
        (
            "pending",
            "items that would be changed, or that weren't checked",
        ),
        (
            "digest",
            "digest of the action, parameters and items, equal for identical plans; null if this \
             role can't store a plan",
        ),
        (
            "judged",
            "items checked individually, which are a sample if there are very many",
        ),
        ("ready", "checked items that would be changed"),
    ],
};

/// The report of a change by filter, or of a stored operation.
pub static RESULTS: ReportKind<ResultRow> = ReportKind {
    name: "operation-results",
    version: 1,
    doc: "Items of an operation, grouped by result",
    columns: &[
        Column::new("operation_id", "the operation id")
            .wide_only()
            .with_cell(|row| row.operation.into()),
        Column::new("result", "done, skipped, failed or pending")
            .with_cell(|row| row.group.result.as_str().into()),
        Column::new("code", "stable code for why the items were not changed")
            .with_cell(|row| row.group.code.clone().into()),
        Column::new("count", "number of items")
            .align_right()
            .with_cell(|row| row.group.count.into()),
        Column::new(
            "message",
            "what was done to the first item, or why it was not changed",
        )
        .no_truncate()
        .with_cell(|row| row.group.message.clone().into()),
    ],
    id: "operation_id",
    shape: ReportShape::List,
    summary: &[
        (
            "operation_id",
            "the operation id in the audit log; null if nothing was selected (empty operations \
             aren't logged)",
        ),
        ("action", "the requested action"),
        ("matched", "items: done + skipped + failed + pending"),
        ("done", "items changed"),
        (
            "skipped",
            "items skipped because of their state, or because the operation was cancelled; a dry \
             run would also skip judged - ready items",
        ),
        (
            "failed",
            "ids that match no row or several rows, and rows the server refused to change",
        ),
        ("pending", "items remaining"),
        (
            "judged",
            "only in a dry run: remaining items that were checked, or a sample of very many",
        ),
        (
            "ready",
            "only in a dry run: checked items that would be changed; null if that is unknown",
        ),
        (
            "warnings",
            "warnings about the items just changed, each with a count, the first id and a message; \
             otherwise null",
        ),
    ],
};

/// The columns that could not be restored, for verbs that restore rows.
fn lost_columns_cell(outcome: &ItemOutcome) -> Cell {
    let Some(names) = outcome.after.get("lost").and_then(Value::as_array) else {
        return Cell::None;
    };
    let names = names.iter().filter_map(Value::as_str).map(str::to_owned);
    Cell::List(names.collect())
}
