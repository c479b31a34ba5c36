//! The report of `audit show`.

use serde_json::{Map, Value, json};

use super::{AuditItemRow, OperationRow, format_command_line};
use crate::domain::recorded::Recorded;
use crate::output::format::{Cell, Column, Field, NestedRows, ReportKind, ReportShape};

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

const ITEM_COLUMNS: &[Field<AuditItemRow>] = &[
    Column::new("id", "the ID as entered")
        .no_truncate()
        .with_cell(|row| row.item.requested_id.clone().into()),
    Column::new("result", "done, skipped, failed or pending")
        .with_cell(|row| row.item.result.as_str().into()),
    Column::new(
        "code",
        "machine-readable reason why the item was not changed",
    )
    .with_cell(|row| row.item.code.clone().into()),
    Column::new("message", "what was done, or why nothing was done")
        .no_truncate()
        .with_cell(|row| row.item.message.clone().into()),
    Column::new("changes", "the columns that changed: before → after")
        .no_truncate()
        .with_cell(|row| row.changes.clone().into()),
    Column::new("table", "outbox, inbox, perspective or broker")
        .with_cell(|row| row.item.source_table.as_ref().map(Recorded::as_str).into()),
    Column::new(
        "message_id",
        "message ID (event_work_id for a perspective event)",
    )
    .wide_only()
    .with_cell(|row| row.item.message_id.into()),
    Column::new("dead_letter_id", "dead letter ID")
        .wide_only()
        .with_cell(|row| row.item.dead_letter_id.into()),
    Column::new("stream_id", "stream ID")
        .wide_only()
        .with_cell(|row| row.item.stream_id.into()),
    Column::new(
        "before",
        "the row before the change; bodies are omitted and secrets redacted unless --raw is used",
    )
    .wide_only()
    .with_cell(|row| image_cell(row.item.before.as_ref())),
    Column::new("after", "the state of the row after the change")
        .wide_only()
        .with_cell(|row| image_cell(row.item.after.as_ref())),
];

pub static KIND: ReportKind<OperationRow> = ReportKind {
    name: "operation",
    version: 1,
    doc: "One operation and its result for each item",
    columns: &[
        Column::new("operation_id", "operation ID")
            .with_cell(|row| row.operation.operation_id.into()),
        Column::new("action", "the action performed")
            .with_cell(|row| row.operation.action.as_str().into()),
        Column::new(
            "state",
            "settled (finished), refused (nothing was changed), failed or running",
        )
        .with_cell(|row| row.operation.state.name().into()),
        Column::new("service", "service schema")
            .with_cell(|row| row.operation.service.clone().into()),
        Column::new("reason", "reason for the change")
            .with_cell(|row| row.operation.reason.clone().into()),
        Column::new("ticket", "incident ticket")
            .with_cell(|row| row.operation.ticket.clone().into()),
        Column::new("actor", "who ran the operation")
            .with_cell(|row| row.operation.actor.clone().into()),
        Column::new("os_user", "the OS user")
            .wide_only()
            .with_cell(|row| row.operation.os_user.clone().into()),
        Column::new("host", "host the command ran on")
            .wide_only()
            .with_cell(|row| row.operation.host.clone().into()),
        Column::new("database_role", "the database role")
            .with_cell(|row| row.operation.database_role.clone().into()),
        Column::new("started_at", "start time").with_cell(|row| row.operation.started_at.into()),
        Column::new("settled_at", "end time")
            .wide_only()
            .with_cell(|row| row.operation.settled_at.into()),
        Column::new(
            "matched",
            "total number of items: done + skipped + failed + pending",
        )
        .with_cell(|row| row.operation.matched.into()),
        Column::new("done", "number of items changed").with_cell(|row| row.operation.done.into()),
        Column::new("skipped", "number of items skipped because of their state")
            .with_cell(|row| row.operation.skipped.into()),
        Column::new("failed", "number of items that could not be changed")
            .with_cell(|row| row.operation.failed.into()),
        Column::new("pending", "number of items not processed")
            .with_cell(|row| row.operation.pending.into()),
        Column::new("error", "error message").with_cell(|row| row.operation.error.clone().into()),
        Column::new("glass_broken_at", "when the required approval was bypassed")
            .with_cell(|row| row.operation.glass_broken_at.into()),
        Column::new("command", "the command line, without secrets")
            .with_cell(|row| format_command_line(&row.operation.argv).into()),
        Column::new("selection", "what was selected")
            .wide_only()
            .with_cell(|row| json_cell(&row.operation.selection)),
        Column::new("parameters", "the options that affected the operation")
            .wide_only()
            .with_cell(|row| json_cell(&row.operation.parameters)),
        Column::new("tool_version", "whizbang version")
            .wide_only()
            .with_cell(|row| row.operation.tool_version.clone().into()),
        Column::new("era", "era (version family) of the service schema")
            .wide_only()
            .with_cell(|row| row.operation.era.clone().into()),
        Column::new(
            "pruned_at",
            "when saved rows were last pruned from the audit log; pruned items have null before \
             and after",
        )
        .with_cell(|row| row.pruned.map(|pruned| pruned.pruned_at).into()),
        Column::new("pruned_by", "the operation that pruned them")
            .with_cell(|row| row.pruned.map(|pruned| pruned.pruned_by).into()),
        Column::nested("items", "the result for each item", &ITEM_COLUMNS)
            .with_cell(|row| NestedRows::new(ITEM_COLUMNS, &row.items).into()),
        Column::new(
            "undone",
            "number of changed items that were later undone; null if none",
        )
        .with_cell(|row| row.operation.undone.into()),
        Column::new(
            "applied_at",
            "when a stored plan was first applied; otherwise null",
        )
        .with_cell(|row| row.operation.applied_at.into()),
        Column::new(
            "applied_by",
            "who first applied a stored plan; otherwise null",
        )
        .with_cell(|row| row.operation.applied_by.clone().into()),
        Column::new(
            "approved_by",
            "the approver's name and database role; otherwise null",
        )
        .wide_only()
        .with_cell(|row| {
            row.operation
                .approver
                .as_ref()
                .map(|approver| json!(approver))
                .into()
        }),
        Column::new(
            "resumed_by",
            "the names and database roles of those who continued a plan",
        )
        .wide_only()
        .with_cell(|row| Cell::Json(json!(row.operation.resumers))),
    ],
    id: "operation_id",
    shape: ReportShape::Record,
    summary: &[],
};
