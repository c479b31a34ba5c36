//! `whizbang audit show`: shows operations and their effect on each item.

mod screen;

use std::collections::BTreeSet;

use clap::Args;
use serde_json::{Map, Value, json};
use uuid::Uuid;

use super::row_changes::describe_changes;
use crate::base::ids::IdSpace;
use crate::base::text::counted;
use crate::commands::operation::describe::{
    describe_approval, describe_changed_pace, describe_hidden_items, describe_pruning,
};
use crate::commands::operation::outcomes::is_worth_undoing;
use crate::domain::change::ChangeAction;
use crate::domain::sort_order::TimeOrder;
use crate::error::{ExitStatus, Result};
use crate::flags::at_least::at_least;
use crate::flags::ids::{IdArgs, lookup_status};
use crate::invocation::suggest::{command, quote};
use crate::output::format::NextStep;
use crate::output::format::{
    Cell, Column, Field, Layout, NestedRows, ReportKind, ReportShape, Summary,
};
use crate::reporting::payload::PayloadFormatter;
use crate::reporting::view_log::{ViewReasonArgs, ViewedMessages};
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::audit::{self, AuditedItem, AuditedOperation, OperationFilter};
use crate::store::operator::bulk::{self, OperationProgress};
use crate::store::operator::retention::{self, PruneSummary};

#[derive(Args, Clone, Debug)]
#[command(mut_arg("ids", |arg| arg.help(
    "IDs of operations, or of the messages, dead letters or streams they changed; `-` reads IDs \
     from standard input"
)))]
pub struct AuditShowArgs {
    #[command(flatten)]
    ids: IdArgs,
    /// Show at most N operations, newest first
    #[arg(long, value_name = "N", default_value_t = 50, value_parser = at_least(1_u32))]
    limit: u32,
    /// Show at most N items of each operation
    #[arg(long, value_name = "N", default_value_t = 100, value_parser = at_least(1_u32))]
    items: u32,
    /// Show only items with one of these results (comma-separated)
    #[arg(
        long = "result",
        value_name = "RESULT",
        value_delimiter = ',',
        value_parser = ["done", "skipped", "failed", "pending"]
    )]
    results: Vec<String>,
    /// Show rows as stored, including message bodies and secrets
    #[arg(long)]
    raw: bool,
    #[command(flatten)]
    view_reason: ViewReasonArgs,
    /// Print only the IDs of the changed messages, one per line
    #[arg(long, conflicts_with_all = ["items", "raw", "results"])]
    message_ids: bool,
}

impl AuditShowArgs {
    /// Shows the given operations, or those that touched the given messages, dead letters or
    /// streams.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let input = self.ids.read(context.console)?;
        let mut unknown_ids = input.malformed.clone();
        let mut operations: Vec<RecordedOperation> = Vec::new();
        for &id in &input.ids {
            let matches = self.fetch_operations(context, id).await?;
            if matches.is_empty() {
                unknown_ids.push(id.to_string());
            }

            for recorded in matches {
                // Two ids may have been changed by one operation.
                let operation_id = recorded.operation.operation_id;
                if operations
                    .iter()
                    .all(|other| other.operation.operation_id != operation_id)
                {
                    operations.push(recorded);
                }
            }
        }
        let any_found = !operations.is_empty();

        if self.message_ids {
            print_message_ids(context, &operations)?;
            return Ok(warn_about_unknown_ids(
                context,
                ExitStatus::Ok,
                any_found,
                &unknown_ids,
            ));
        }

        let payload = PayloadFormatter::for_audit_log(&context.settings, self.raw);
        if self.raw {
            Self::exposed_messages(&operations)
                .record(context, &self.view_reason.action_reason(&context.settings)?)
                .await;
        }

        let undoable_id = find_undoable_change(context, &operations).await;
        let ids = operations
            .iter()
            .map(|recorded| recorded.operation.operation_id);
        context.console.abbreviate(IdSpace::Operations, ids);

        let rows: Vec<OperationRow> = operations
            .into_iter()
            .map(|recorded| recorded.into_row(&payload))
            .collect();
        let status = context.show_or_emit(&KIND, &rows, &Summary::new(), |layout| {
            screen::draw(&rows, self.raw, layout)
        })?;

        for note in self.notes(&rows, context.console.layout()) {
            context.console.note(&note);
        }
        if let Some(id) = undoable_id {
            context.suggest(&command!("undo {id}"), "undo it");
        }
        if let [OperationRow { operation, .. }] = &rows[..] {
            context.console.suggest(related_operations(operation));
        }

        Ok(warn_about_unknown_ids(
            context,
            status,
            any_found,
            &unknown_ids,
        ))
    }

    /// Builds the notes on what the output omits.
    fn notes(&self, rows: &[OperationRow], layout: &Layout) -> Vec<String> {
        let mut notes = Vec::new();
        for row in rows {
            let id = row.operation.operation_id;

            // The report has no field for a rejection, or for the approver's reason.
            if !layout.shows_screen()
                && let Some(progress) = &row.progress
            {
                notes.extend(describe_approval(
                    &format!("Operation {id}"),
                    progress,
                    layout,
                ));
            }

            let parameters = &row.operation.parameters;
            for pace in &row.changed_paces {
                notes.push(describe_changed_pace(id, parameters, pace));
            }

            let hidden_count = self.count_matching(&row.operation) - row.items.len() as i64;
            let progress = row.progress.as_ref();
            if let Some(note) = progress.and_then(|progress| describe_hidden_items(id, progress)) {
                notes.push(note);
            } else if hidden_count > 0 {
                let hidden = counted(hidden_count, "more item", "more items");
                notes.push(format!(
                    "Operation {id} has {hidden}. Raise --items to see all."
                ));
            }
            notes.extend(
                row.pruned
                    .map(|pruned| describe_pruning(id, pruned, layout)),
            );
        }
        notes
    }

    /// Fetches the operation with this id, or the operations that changed the object with this id.
    async fn fetch_operations(
        &self,
        context: &mut Context<'_>,
        id: Uuid,
    ) -> Result<Vec<RecordedOperation>> {
        let filter = OperationFilter {
            target: Some(id),
            ..OperationFilter::default()
        };
        let item_limit = if self.message_ids {
            i64::MAX
        } else {
            self.items.into()
        };

        let read = async |tx: &mut ReadTx<'_>| {
            let operations =
                audit::list(tx, &filter, TimeOrder::Newest, None, self.limit.into()).await?;
            let mut recorded_operations = Vec::new();
            for operation in operations {
                let id = operation.operation_id;
                recorded_operations.push(RecordedOperation {
                    operation,
                    items: audit::fetch_items(tx, id, item_limit, self.raw, &self.results).await?,
                    pruned: retention::fetch_prune_summary(tx, id).await?,
                    progress: fetch_progress(tx, id).await?,
                    changed_paces: bulk::fetch_changed_paces(tx, id).await?,
                });
            }
            Ok(recorded_operations)
        };
        context.store.read_without_service(read).await
    }

    /// Collects the messages whose saved rows are shown, so that the view can be audited.
    fn exposed_messages(operations: &[RecordedOperation]) -> ViewedMessages {
        let mut viewed = ViewedMessages::default();
        for recorded in operations {
            for item in recorded.items.iter().filter(|item| item.before.is_some()) {
                let ids = [item.message_id, item.dead_letter_id].into_iter().flatten();
                viewed.add(&recorded.operation.service, ids);
            }
        }
        viewed
    }

    /// Counts the items that match `--result`.
    fn count_matching(&self, operation: &AuditedOperation) -> i64 {
        if self.results.is_empty() {
            return operation.matched;
        }

        let counts = [
            ("done", operation.done),
            ("skipped", operation.skipped),
            ("failed", operation.failed),
            ("pending", operation.pending),
        ];
        counts
            .iter()
            .filter(|(name, _)| self.results.iter().any(|result| result == name))
            .map(|(_, count)| count)
            .sum()
    }
}

struct RecordedOperation {
    operation: AuditedOperation,
    items: Vec<AuditedItem>,
    pruned: Option<PruneSummary>,
    /// Has the approver's decision. `None` if the schema predates approvals.
    progress: Option<OperationProgress>,
    changed_paces: Vec<Value>,
}

impl RecordedOperation {
    fn into_row(self, payload: &PayloadFormatter) -> OperationRow {
        OperationRow {
            operation: self.operation,
            items: self
                .items
                .into_iter()
                .map(|item| AuditItemRow::new(item, payload))
                .collect(),
            pruned: self.pruned,
            progress: self.progress,
            changed_paces: self.changed_paces,
        }
    }
}

pub struct OperationRow {
    operation: AuditedOperation,
    items: Vec<AuditItemRow>,
    pruned: Option<PruneSummary>,
    progress: Option<OperationProgress>,
    changed_paces: Vec<Value>,
}

/// An item prepared for display, with its saved rows redacted unless `--raw` was given.
struct AuditItemRow {
    item: AuditedItem,
    changes: Vec<String>,
}

impl AuditItemRow {
    fn new(mut item: AuditedItem, payload: &PayloadFormatter) -> Self {
        // Compare before redacting, because redaction would hide a change to a secret.
        let changes = describe_changes(item.before.as_ref(), item.after.as_ref(), |column| {
            payload.format_document(column)
        });
        for image in [&mut item.before, &mut item.after].into_iter().flatten() {
            *image = payload.format_document(image);
        }
        Self { item, changes }
    }
}

async fn fetch_progress(tx: &mut ReadTx<'_>, id: Uuid) -> Result<Option<OperationProgress>> {
    if !tx.capabilities().has_approvals {
        return Ok(None);
    }
    bulk::fetch_operation(tx, id).await
}

/// Leads to the operations that `audit list` folds into this one's row.
fn related_operations(operation: &AuditedOperation) -> Option<NextStep> {
    let (command, purpose) = match operation.action.parse().ok()? {
        ChangeAction::Runbook => (
            command!("operation show {}", operation.operation_id),
            "see what its steps changed",
        ),
        ChangeAction::Reconcile => (
            command!("audit list --action reconcile"),
            "list the other repairs",
        ),
        _ => return None,
    };
    Some(NextStep::new(&command, purpose))
}

/// Returns the id to suggest for `undo`, if exactly one change is shown and it can be undone.
async fn find_undoable_change(
    context: &mut Context<'_>,
    operations: &[RecordedOperation],
) -> Option<Uuid> {
    let changes: Vec<&AuditedOperation> = operations
        .iter()
        .filter(|recorded| !recorded.items.is_empty())
        .map(|recorded| &recorded.operation)
        .filter(|operation| operation.action != ChangeAction::Look.name())
        .collect();
    match changes.as_slice() {
        [operation] if is_worth_undoing(context, operation).await => Some(operation.operation_id),
        _ => None,
    }
}

fn print_message_ids(context: &mut Context<'_>, operations: &[RecordedOperation]) -> Result<()> {
    let ids: BTreeSet<Uuid> = operations
        .iter()
        .flat_map(|recorded| &recorded.items)
        .filter(|item| item.result == "done")
        .filter_map(|item| item.message_id)
        .collect();

    let lines: String = ids.iter().map(|id| format!("{id}\n")).collect();
    context.console.print(&lines)
}

/// Warns about ids that matched nothing, and adjusts the exit status accordingly.
fn warn_about_unknown_ids(
    context: &mut Context<'_>,
    status: ExitStatus,
    any_found: bool,
    unknown_ids: &[String],
) -> ExitStatus {
    for id in unknown_ids {
        context
            .console
            .warn(&format!("no changes found for {id} in the audit log"));
    }

    if !any_found && !unknown_ids.is_empty() {
        context.suggest(&command!("audit list"), "list the recorded changes");
    }

    lookup_status(status, any_found, !unknown_ids.is_empty())
}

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

/// Joins the arguments, quoted for a shell.
fn format_command_line(argv: &[String]) -> String {
    let is_safe = |c: char| c.is_alphanumeric() || "-_./:=,@%+".contains(c);
    let quoted: Vec<String> = argv
        .iter()
        .map(|word| match word.as_str() {
            word if !word.is_empty() && word.chars().all(is_safe) => word.to_owned(),
            word => quote(word),
        })
        .collect();
    quoted.join(" ")
}

const ITEM_COLUMNS: &[Field<AuditItemRow>] = &[
    Column::new("id", "the ID as entered")
        .no_truncate()
        .with_cell(|row| row.item.requested_id.clone().into()),
    Column::new("result", "done, skipped, failed or pending")
        .with_cell(|row| row.item.result.clone().into()),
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
        .with_cell(|row| row.item.source_table.clone().into()),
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
            .with_cell(|row| row.operation.action.clone().into()),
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
