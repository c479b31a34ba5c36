//! The report of `audit show`.

use serde_json::{Map, Value, json};

use super::{AuditItemRow, OperationRow, format_command_line};
use crate::domain::recorded::Recorded;
use crate::output::format::{Cell, Field, NestedRows, ReportKind, ReportShape, fields};

fn json_cell(value: &Value) -> Cell {
    if value.as_object().is_some_and(Map::is_empty) {
        Cell::None
    } else {
        Cell::Json(value.clone())
    }
}

fn image_cell(image: Option<&Value>) -> Cell {
    image.filter(|image| !image.is_null()).cloned().into()
}

const ITEM_COLUMNS: &[Field<AuditItemRow>] = &fields!(|row| {
    /// the ID as entered
    [no_truncate] id: row.item.requested_id,
    /// done, skipped, failed or pending
    result: row.item.result.as_str(),
    /// machine-readable reason why the item was not changed
    code: row.item.code,
    /// what was done, or why nothing was done
    [no_truncate] message: row.item.message,
    /// the columns that changed: before → after
    [no_truncate] changes,
    /// outbox, inbox, perspective or broker
    table: row.item.source_table.as_ref().map(Recorded::as_str),
    /// message ID (event_work_id for a perspective event)
    [wide_only] message_id: row.item.message_id,
    /// dead letter ID
    [wide_only] dead_letter_id: row.item.dead_letter_id,
    /// stream ID
    [wide_only] stream_id: row.item.stream_id,
    /// the row before the change; bodies are omitted and secrets redacted unless --raw is used
    [wide_only] before: image_cell(row.item.before.as_ref()),
    /// the state of the row after the change
    [wide_only] after: image_cell(row.item.after.as_ref()),
});

pub static KIND: ReportKind<OperationRow> = ReportKind {
    name: "operation",
    version: 1,
    doc: "One operation and its result for each item",
    columns: &fields!(|row| {
        /// operation ID
        operation_id: row.operation.operation_id,
        /// the action performed
        action: row.operation.action.as_str(),
        /// settled (finished), refused (nothing was changed), failed or running
        state: row.operation.state.name(),
        /// service schema
        service: row.operation.service,
        /// reason for the change
        reason: row.operation.reason,
        /// incident ticket
        ticket: row.operation.ticket,
        /// who ran the operation
        actor: row.operation.actor,
        /// the OS user
        [wide_only] os_user: row.operation.os_user,
        /// host the command ran on
        [wide_only] host: row.operation.host,
        /// the database role
        database_role: row.operation.database_role,
        /// start time
        started_at: row.operation.started_at,
        /// end time
        [wide_only] settled_at: row.operation.settled_at,
        /// total number of items: done + skipped + failed + pending
        matched: row.operation.matched,
        /// number of items changed
        done: row.operation.done,
        /// number of items skipped because of their state
        skipped: row.operation.skipped,
        /// number of items that could not be changed
        failed: row.operation.failed,
        /// number of items not processed
        pending: row.operation.pending,
        /// error message
        error: row.operation.error,
        /// when the required approval was bypassed
        glass_broken_at: row.operation.glass_broken_at,
        /// the command line, without secrets
        command: format_command_line(&row.operation.argv),
        /// what was selected
        [wide_only] selection: json_cell(&row.operation.selection),
        /// the options that affected the operation
        [wide_only] parameters: json_cell(&row.operation.parameters),
        /// whizbang version
        [wide_only] tool_version: row.operation.tool_version,
        /// era (version family) of the service schema
        [wide_only] era: row.operation.era,
        /// when saved rows were last pruned from the audit log; pruned items have null before and
        /// after
        pruned_at: row.pruned.map(|pruned| pruned.pruned_at),
        /// the operation that pruned them
        pruned_by: row.pruned.map(|pruned| pruned.pruned_by),
        /// the result for each item
        [rows_of(&ITEM_COLUMNS)] items: NestedRows::new(ITEM_COLUMNS, &row.items),
        /// number of changed items that were later undone; null if none
        undone: row.operation.undone,
        /// when a stored plan was first applied; otherwise null
        applied_at: row.operation.applied_at,
        /// who first applied a stored plan; otherwise null
        applied_by: row.operation.applied_by,
        /// the approver's name and database role; otherwise null
        [wide_only] approved_by: row.operation.approver.as_ref().map(|approver| json!(approver)),
        /// the names and database roles of those who continued a plan
        [wide_only] resumed_by: Cell::Json(json!(row.operation.resumers)),
    }),
    id: "operation_id",
    shape: ReportShape::Record,
    summary: &[],
};
