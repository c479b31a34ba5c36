//! The reports that changes print, with their rows and columns.

use serde_json::Value;
use uuid::Uuid;

use crate::changes::engine::preview::PlanGroup;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemTarget};
use crate::domain::redact::redact_row;
use crate::output::format::{Cell, Field, ReportKind, ReportShape, fields};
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

const ITEM_COLUMNS: &[Field<ChangeItemRow>] = &fields!(|item| {
    /// the id as specified; `-o ids` prints only items that are done (in a preview, pending)
    id: item.outcome.requested_id.as_str(),
    /// the requested action
    [wide_only] action: item.action.name(),
    /// outbox, inbox, perspective or broker
    table: item.target().map(|target| target.source_table.as_str()),
    /// done, skipped, failed or pending; in a preview, pending means the item would be changed
    [ids_only_for(&["done", "pending"])] result: item.outcome.result.name(),
    /// stable code for why the item was not changed
    code: item.outcome.code,
    /// the message id (event_work_id for a perspective event)
    [wide_only] message_id: item.target().map(|target| target.message_id),
    /// the dead letter id, if any
    [wide_only] dead_letter_id: item.target().and_then(|target| target.dead_letter_id),
    /// the stream id
    [wide_only] stream_id: item.target().and_then(|target| target.stream_id),
    /// columns of a replayed row that could not be restored
    [wide_only] lost: lost_columns_cell(&item.outcome),
    /// the state of the row after the change
    [wide_only] after: after_cell(item),
    /// warnings about the item; table output prints the important ones to standard error
    [wide_only] warnings: warnings_cell(item),
    /// what was done, or why the item was not changed
    [no_truncate] message: item.outcome.message(),
});

fn after_cell(item: &ChangeItemRow) -> Cell {
    match &item.outcome.after {
        Value::Null => Cell::None,
        after => Cell::Json(redact_row(after.clone())),
    }
}

fn warnings_cell(item: &ChangeItemRow) -> Cell {
    let warnings = item.outcome.warnings.iter();
    Cell::List(
        warnings
            .map(|warning| warning.about_one.to_string())
            .collect(),
    )
}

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
    columns: &fields!(|row| {
        /// the id of the planned operation; null if the plan is not saved
        [wide_only] operation_id: row.operation,
        /// all, table, reason, type, canary (changed first), streams, signature, objection (why
        /// items would be skipped), warning, would be done, or sample
        by: row.group.property,
        /// the value the group shares, such as a table, reason or objection code
        value: row.group.value.as_str(),
        /// number of items
        count: row.group.span.count,
        /// whether the count is a lower bound, because only a sample was checked
        at_least: row.group.is_lower_bound,
        /// when the oldest item was dead-lettered or stored
        oldest_at: row.group.span.oldest_at,
        /// when the newest item was dead-lettered or stored
        newest_at: row.group.span.newest_at,
    }),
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
    columns: &fields!(|row| {
        /// the operation id
        [wide_only] operation_id: row.operation,
        /// done, skipped, failed or pending
        result: row.group.result.as_str(),
        /// stable code for why the items were not changed
        code: row.group.code,
        /// number of items
        count: row.group.count,
        /// what was done to the first item, or why it was not changed
        [no_truncate] message: row.group.message,
    }),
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
