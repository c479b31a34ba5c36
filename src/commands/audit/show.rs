//! `whizbang audit show`: operations with what they did to each item.

use std::collections::BTreeSet;

use clap::Args;
use serde_json::{Map, Value};
use uuid::Uuid;

use super::row_changes::changes;
use crate::base::text::counted;
use crate::changes::consent::approver;
use crate::domain::change::Action;
use crate::domain::sort_order::TimeOrder;
use crate::error::{ExitStatus, Result};
use crate::flags::at_least::at_least;
use crate::flags::ids::{IdArgs, status_of_shown};
use crate::invocation::suggest::{command, quote};
use crate::output::format::{Cell, Column, Field, Kind, Rows, Shape, Summary};
use crate::reporting::payload::Payload;
use crate::reporting::view_log::{self, LookFlags, ViewedMessages};
use crate::session::context::Context;
use crate::store::operator::audit::{self, Item, Operation, OperationFilter};
use crate::store::operator::bulk;
use crate::store::operator::retention::{self, Pruned};

#[derive(Args, Clone, Debug)]
#[command(mut_arg("ids", |arg| arg.help("IDs of operations, or of the messages, dead letters or \
                                         streams they changed; `-` reads IDs from standard \
                                         input")))]
pub struct Show {
    #[command(flatten)]
    ids: IdArgs,
    /// Show at most N operations, newest first
    #[arg(long, value_name = "N", default_value_t = 50, value_parser = at_least(1_u32))]
    limit: u32,
    /// Show at most N items of each operation
    #[arg(long, value_name = "N", default_value_t = 100, value_parser = at_least(1_u32))]
    items: u32,
    /// Show only items with one of these results (comma-separated)
    #[arg(long = "result", value_name = "RESULT", value_delimiter = ',', value_parser = ["done", "skipped", "failed", "pending"])]
    results: Vec<String>,
    /// Show rows as stored, including message bodies and secrets
    #[arg(long)]
    raw: bool,
    #[command(flatten)]
    look: LookFlags,
    /// Print only the IDs of the changed messages, one per line
    #[arg(long, conflicts_with_all = ["items", "raw", "results"])]
    message_ids: bool,
}

impl Show {
    /// Shows the given operations, or those that touched the given messages, dead letters or
    /// streams.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let named = self.ids.read(context.console)?;
        let mut unknown = named.malformed.clone();
        let mut shown: Vec<RecordedOperation> = Vec::new();
        let mut more = Vec::new();
        for &id in &named.ids {
            let found = self.find(context, id).await?;
            if found.is_empty() {
                unknown.push(id.to_string());
            }

            for recorded in found {
                let operation_id = recorded.operation.operation_id;
                // Two ids may have been changed by one operation.
                if !shown
                    .iter()
                    .any(|known| known.operation.operation_id == operation_id)
                {
                    more.extend(
                        recorded
                            .approval
                            .as_ref()
                            .map(|approval| format!("{operation_id}: {approval}")),
                    );
                    shown.push(recorded);
                }
            }
        }

        if self.message_ids {
            print_message_ids(context, &shown)?;
            return Ok(warn_of_unknown(
                context,
                ExitStatus::Ok,
                !shown.is_empty(),
                &unknown,
            ));
        }

        let payload = Payload::for_record(&context.settings, self.raw);
        if self.raw {
            Self::exposed_messages(&shown)
                .record(context, &self.look.why(&context.settings))
                .await;
        }

        let changes: Vec<_> = shown
            .iter()
            .map(|it| &it.operation)
            .filter(|it| it.action != Action::Look.name())
            .collect();
        let undoable = match changes.as_slice() {
            [operation] if can_be_undone(operation) => Some(operation.operation_id),
            _ => None,
        };

        let rows: Vec<OperationRow> = shown
            .into_iter()
            .map(
                |RecordedOperation {
                     operation,
                     items,
                     pruned,
                     ..
                 }| {
                    let asked = if self.results.is_empty() {
                        operation.matched
                    } else {
                        self.matching(&operation)
                    };
                    let hidden = asked.saturating_sub(items.len() as i64);
                    if hidden > 0 {
                        more.push(format!(
                            "operation {} has more items ({hidden} not shown); use `--items N` to \
                             see more",
                            operation.operation_id
                        ));
                    }

                    if operation.action == Action::Look.name() {
                        more.push(format!(
                            "{}: {}",
                            operation.operation_id,
                            view_log::describe_selection(&operation.selection)
                        ));
                    }

                    if let Some(pruned) = pruned {
                        let id = operation.operation_id;
                        let images = pruned.images;
                        more.push(format!(
                            "{id}: the saved rows of {} were {pruned}",
                            counted(images, "item", "items")
                        ));
                    }

                    let items = items
                        .into_iter()
                        .map(|item| ItemRow::new(item, &payload))
                        .collect();

                    OperationRow {
                        operation,
                        items,
                        pruned,
                    }
                },
            )
            .collect();
        let any_known = !rows.is_empty();
        let status = context.emit(&KIND, &rows, &Summary::new())?;

        for note in more {
            context.console.note(&note);
        }

        if let Some(id) = undoable {
            context.next_step("to undo it", &command!("undo {id}"));
        }

        Ok(warn_of_unknown(context, status, any_known, &unknown))
    }

    async fn find(&self, context: &mut Context<'_>, id: Uuid) -> Result<Vec<RecordedOperation>> {
        let filter = OperationFilter {
            target: Some(id),
            ..OperationFilter::default()
        };
        let items = if self.message_ids {
            i64::MAX
        } else {
            self.items.into()
        };
        let limit = self.limit;
        let raw = self.raw;

        context
            .store
            .read_bare(async |tx| {
                let mut found = Vec::new();
                for operation in
                    audit::list(tx, &filter, TimeOrder::Newest, None, limit.into()).await?
                {
                    let items =
                        audit::items(tx, operation.operation_id, items, raw, &self.results).await?;
                    let pruned = retention::pruned(tx, operation.operation_id).await?;
                    let approval = if tx.capabilities().approvals {
                        bulk::operation(tx, operation.operation_id).await?
                    } else {
                        None
                    };
                    let approval = approval
                        .and_then(|operation| approver::approval_status(&operation, tx.now()));

                    found.push(RecordedOperation {
                        operation,
                        items,
                        pruned,
                        approval,
                    });
                }
                Ok(found)
            })
            .await
    }

    /// The messages whose saved rows are shown, so that the view can be audited.
    fn exposed_messages(shown: &[RecordedOperation]) -> ViewedMessages {
        let mut seen = ViewedMessages::default();
        for RecordedOperation {
            operation, items, ..
        } in shown
        {
            for item in items.iter().filter(|item| item.before.is_some()) {
                seen.add(
                    &operation.service,
                    item.message_id.into_iter().chain(item.dead_letter_id),
                );
            }
        }
        seen
    }

    /// Counts the items that match `--result`.
    fn matching(&self, operation: &Operation) -> i64 {
        let Operation {
            done,
            skipped,
            failed,
            pending,
            ..
        } = operation;

        let counts = [
            ("done", done),
            ("skipped", skipped),
            ("failed", failed),
            ("pending", pending),
        ];

        counts
            .iter()
            .filter(|(name, _)| self.results.iter().any(|result| result == name))
            .map(|(_, count)| **count)
            .sum()
    }
}

struct RecordedOperation {
    operation: Operation,
    items: Vec<Item>,
    pruned: Option<Pruned>,
    /// Describes the approval, if one was needed.
    approval: Option<String>,
}

pub struct OperationRow {
    operation: Operation,
    items: Vec<ItemRow>,
    pruned: Option<Pruned>,
}

/// An item whose saved rows are redacted, unless `--raw` was given. The changes are worked out
/// first, because redaction would hide some.
struct ItemRow {
    item: Item,
    changes: Vec<String>,
}

impl ItemRow {
    fn new(mut item: Item, payload: &Payload) -> Self {
        let changes = changes(item.before.as_ref(), item.after.as_ref(), |column| {
            payload.shown(column)
        });
        for image in [&mut item.before, &mut item.after].into_iter().flatten() {
            *image = payload.shown(image);
        }
        Self { item, changes }
    }
}

fn can_be_undone(operation: &Operation) -> bool {
    let action = Action::ALL
        .iter()
        .find(|action| action.name() == operation.action);
    action.is_some_and(|action| action.can_be_undone())
        && operation.settled_at.is_some()
        && operation.done > operation.undone.unwrap_or_default()
}

fn print_message_ids(context: &mut Context<'_>, shown: &[RecordedOperation]) -> Result<()> {
    let changed = shown
        .iter()
        .flat_map(|recorded| &recorded.items)
        .filter(|item| item.result == "done");
    let ids: BTreeSet<Uuid> = changed.filter_map(|item| item.message_id).collect();

    context
        .console
        .print(&ids.iter().map(|id| format!("{id}\n")).collect::<String>())
}

fn warn_of_unknown(
    context: &mut Context<'_>,
    status: ExitStatus,
    any_known: bool,
    unknown: &[String],
) -> ExitStatus {
    for id in unknown {
        context
            .console
            .warn(&format!("no changes found for {id} in the audit log"));
    }

    if !any_known && !unknown.is_empty() {
        context.console.note(&format!(
            "run {} to list recorded changes",
            command!("audit list")
        ));
    }

    status_of_shown(status, any_known, !unknown.is_empty())
}

fn json(value: &Value) -> Cell {
    if value.as_object().is_some_and(Map::is_empty) {
        Cell::None
    } else {
        Cell::Json(value.clone())
    }
}

/// Joins the arguments, quoted for a shell.
fn command_line(argv: &[String]) -> String {
    let plain = |c: char| c.is_alphanumeric() || "-_./:=,@%+".contains(c);
    let quoted: Vec<String> = argv
        .iter()
        .map(|word| match word.as_str() {
            word if !word.is_empty() && word.chars().all(plain) => word.to_owned(),
            word => quote(word),
        })
        .collect();
    quoted.join(" ")
}

const ITEM: &[Field<ItemRow>] = &[
    Column::new("id", "the ID as entered")
        .whole()
        .shows(|row| row.item.named.clone().into()),
    Column::new("result", "done, skipped, failed or pending")
        .shows(|row| row.item.result.clone().into()),
    Column::new(
        "code",
        "machine-readable reason why the item was not changed",
    )
    .shows(|row| row.item.code.clone().into()),
    Column::new("message", "what was done, or why nothing was done")
        .whole()
        .shows(|row| row.item.message.clone().into()),
    Column::new("changes", "the columns that changed: before → after")
        .whole()
        .shows(|row| row.changes.clone().into()),
    Column::new("table", "outbox, inbox, perspective or broker")
        .shows(|row| row.item.source_table.clone().into()),
    Column::new(
        "message_id",
        "message ID (event_work_id for a perspective event)",
    )
    .wide()
    .shows(|row| row.item.message_id.into()),
    Column::new("dead_letter_id", "dead letter ID")
        .wide()
        .shows(|row| row.item.dead_letter_id.into()),
    Column::new("stream_id", "stream ID")
        .wide()
        .shows(|row| row.item.stream_id.into()),
    Column::new(
        "before",
        "the row before the change; bodies are omitted and secrets redacted unless --raw is used",
    )
    .wide()
    .shows(|row| {
        row.item
            .before
            .clone()
            .filter(|image| !image.is_null())
            .into()
    }),
    Column::new("after", "the state of the row after the change")
        .wide()
        .shows(|row| {
            row.item
                .after
                .clone()
                .filter(|image| !image.is_null())
                .into()
        }),
];

pub static KIND: Kind<OperationRow> = Kind {
    name: "operation",
    version: 1,
    doc: "One operation and its result for each item",
    columns: &[
        Column::new("operation_id", "operation ID").shows(|row| row.operation.operation_id.into()),
        Column::new("action", "the action performed")
            .shows(|row| row.operation.action.clone().into()),
        Column::new(
            "state",
            "settled (finished), refused (nothing was changed), failed or running",
        )
        .shows(|row| row.operation.state.clone().into()),
        Column::new("service", "service schema").shows(|row| row.operation.service.clone().into()),
        Column::new("reason", "reason for the change")
            .shows(|row| row.operation.reason.clone().into()),
        Column::new("ticket", "incident ticket").shows(|row| row.operation.ticket.clone().into()),
        Column::new("actor", "who ran the operation")
            .shows(|row| row.operation.actor.clone().into()),
        Column::new("os_user", "the OS user")
            .wide()
            .shows(|row| row.operation.os_user.clone().into()),
        Column::new("host", "host the command ran on")
            .wide()
            .shows(|row| row.operation.host.clone().into()),
        Column::new("database_role", "the database role")
            .shows(|row| row.operation.database_role.clone().into()),
        Column::new("started_at", "start time").shows(|row| row.operation.started_at.into()),
        Column::new("settled_at", "end time")
            .wide()
            .shows(|row| row.operation.settled_at.into()),
        Column::new(
            "matched",
            "total number of items: done + skipped + failed + pending",
        )
        .shows(|row| row.operation.matched.into()),
        Column::new("done", "number of items changed").shows(|row| row.operation.done.into()),
        Column::new("skipped", "number of items skipped because of their state")
            .shows(|row| row.operation.skipped.into()),
        Column::new("failed", "number of items that could not be changed")
            .shows(|row| row.operation.failed.into()),
        Column::new("pending", "number of items not processed")
            .shows(|row| row.operation.pending.into()),
        Column::new("error", "error message").shows(|row| row.operation.error.clone().into()),
        Column::new("glass_broken_at", "when the required approval was bypassed")
            .shows(|row| row.operation.glass_broken_at.into()),
        Column::new("command", "the command line, without secrets")
            .shows(|row| command_line(&row.operation.argv).into()),
        Column::new("selection", "what was selected")
            .wide()
            .shows(|row| json(&row.operation.selection)),
        Column::new("parameters", "the options that affected the operation")
            .wide()
            .shows(|row| json(&row.operation.parameters)),
        Column::new("tool_version", "whizbang version")
            .wide()
            .shows(|row| row.operation.tool_version.clone().into()),
        Column::new("era", "era (version family) of the service schema")
            .wide()
            .shows(|row| row.operation.era.clone().into()),
        Column::new(
            "pruned_at",
            "when saved rows were last pruned from the audit log; pruned items have null before \
             and after",
        )
        .shows(|row| row.pruned.map(|pruned| pruned.pruned_at).into()),
        Column::new("pruned_by", "the operation that pruned them")
            .shows(|row| row.pruned.map(|pruned| pruned.pruned_by).into()),
        Column::nested("items", "the result for each item", &ITEM)
            .shows(|row| Rows::of(ITEM, &row.items).into()),
        Column::new(
            "undone",
            "number of changed items that were later undone; null if none",
        )
        .shows(|row| row.operation.undone.into()),
        Column::new(
            "applied_at",
            "when a stored plan was first applied; otherwise null",
        )
        .shows(|row| row.operation.applied_at.into()),
        Column::new(
            "applied_by",
            "who first applied a stored plan; otherwise null",
        )
        .shows(|row| row.operation.applied_by.clone().into()),
    ],
    id: "operation_id",
    shape: Shape::Record,
    summary: &[],
};
