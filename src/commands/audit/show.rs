//! `whizbang audit show`: operations with what they did to each item.

use std::collections::BTreeSet;

use clap::Args;
use serde_json::{Map, Value};
use uuid::Uuid;

use super::changes::changes;
use crate::changes::second_person;
use crate::commands::looks::{self, LookFlags, Seen};
use crate::commands::payload::Payload;
use crate::context::Context;
use crate::domain::change::Action;
use crate::domain::order::TimeOrder;
use crate::domain::printed::command;
use crate::error::{ExitStatus, Result};
use crate::flags::at_least::at_least;
use crate::flags::ids::{IdArgs, status_of_shown};
use crate::store::record::audit::{self, Item, Operation, OperationFilter};
use crate::store::record::bulk;
use crate::store::record::retention::{self, Pruned};
use crate::view::{Cell, Column, Kind, Rows, Shape, Summary};

#[derive(Args, Clone, Debug)]
#[command(mut_arg("ids", |arg| arg.help("Operations, or the messages, dead letters or streams that they changed; `-` reads ids from standard input")))]
pub struct Show {
    #[command(flatten)]
    ids: IdArgs,
    /// Show at most N operations, the newest first
    #[arg(long, value_name = "N", default_value_t = 50, value_parser = at_least(1_u32))]
    limit: u32,
    /// Show at most N items of each operation
    #[arg(long, value_name = "N", default_value_t = 100, value_parser = at_least(1_u32))]
    items: u32,
    /// Show only the items with one of these results, with commas between them
    #[arg(long = "result", value_name = "RESULT", value_delimiter = ',', value_parser = ["done", "skipped", "failed", "pending"])]
    results: Vec<String>,
    /// Show the rows as they are stored, with the bodies of the messages and with secrets
    #[arg(long)]
    raw: bool,
    #[command(flatten)]
    look: LookFlags,
    /// Print only the ids of the changed messages, one a line, for the next command
    #[arg(long, conflicts_with_all = ["items", "raw", "results"])]
    message_ids: bool,
}

impl Show {
    /// Shows the operations that ids name, or that were about the message, dead letter or stream.
    ///
    /// # Errors
    /// Usage when nothing given is an id; schema (7) without our own schema.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let named = self.ids.read(context.console)?;
        let mut unknown = named.malformed.clone();
        let (mut shown, mut more) = (Vec::new(), Vec::new());
        for &id in &named.ids {
            let found = self.find(context, id).await?;
            if found.is_empty() {
                unknown.push(id.to_string());
            }
            for (operation, items, pruned, approval) in found {
                // Two ids may have been changed by one operation.
                if !shown.iter().any(|(known, ..): &Recorded| known.operation_id == operation.operation_id) {
                    more.extend(approval.map(|told| format!("{}: {told}", operation.operation_id)));
                    shown.push((operation, items, pruned));
                }
            }
        }
        if self.message_ids {
            print_message_ids(context, &shown)?;
            return Ok(warn_of_unknown(context, ExitStatus::Ok, !shown.is_empty(), &unknown));
        }
        let payload = Payload::new(context, self.raw)?;
        if self.raw {
            Self::seen(&shown).record(context, &self.look.why(&context.settings)).await;
        }
        let changes: Vec<_> = shown.iter().filter(|(it, ..)| it.action != Action::Look.name()).collect();
        let undoable = match changes.as_slice() {
            [(operation, ..)] if can_be_undone(operation) => Some(operation.operation_id),
            _ => None,
        };
        let rows: Vec<Vec<Cell>> = shown
            .into_iter()
            .map(|(operation, items, pruned)| {
                let asked =
                    if self.results.is_empty() { operation.matched } else { self.matching(&operation) };
                let hidden = asked.saturating_sub(items.len() as i64);
                if hidden > 0 {
                    more.push(format!(
                        "{} has {hidden} more items; `--items N` shows more",
                        operation.operation_id
                    ));
                }
                if operation.action == Action::Look.name() {
                    more.push(format!("{}: {}", operation.operation_id, looks::told(&operation.selection)));
                }
                if let Some(pruned) = pruned {
                    let (id, images) = (operation.operation_id, pruned.images);
                    more.push(format!("{id}: the rows of {images} items before and after were {pruned}"));
                }
                Self::cells(operation, items, pruned, &payload)
            })
            .collect();
        let any_known = !rows.is_empty();
        let status = context.emit(&KIND, rows, &Summary::new())?;
        for note in more {
            context.console.note(&note);
        }
        if let Some(id) = undoable {
            context.next_step("to take it back", &command!("undo {id}"));
        }
        Ok(warn_of_unknown(context, status, any_known, &unknown))
    }

    /// The operations, each with how it stood with the second person whom it needed.
    async fn find(&self, context: &mut Context<'_>, id: Uuid) -> Result<Vec<Found>> {
        let filter = OperationFilter { target: Some(id), ..OperationFilter::default() };
        let items = if self.message_ids { i64::MAX } else { self.items.into() };
        let (limit, raw) = (self.limit, self.raw);
        context
            .store
            .read_bare(async |tx| {
                let mut found = Vec::new();
                for operation in audit::list(tx, &filter, TimeOrder::Newest, None, limit.into()).await? {
                    let items = audit::items(tx, operation.operation_id, items, raw, &self.results).await?;
                    let pruned = retention::pruned(tx, operation.operation_id).await?;
                    let approval = match tx.capabilities().approvals {
                        true => bulk::operation(tx, operation.operation_id).await?,
                        false => None,
                    };
                    let told = approval.and_then(|operation| second_person::told(&operation, tx.now()));
                    found.push((operation, items, pruned, told));
                }
                Ok(found)
            })
            .await
    }

    /// The messages whose rows are shown as they were.
    fn seen(shown: &[Recorded]) -> Seen {
        let mut seen = Seen::default();
        for (operation, items, _) in shown {
            for item in items.iter().filter(|item| item.before.is_some()) {
                seen.add(&operation.service, item.message_id.into_iter().chain(item.dead_letter_id));
            }
        }
        seen
    }

    /// How many items of an operation ended as was asked for.
    fn matching(&self, operation: &Operation) -> i64 {
        let Operation { done, skipped, failed, pending, .. } = operation;
        let counts = [("done", done), ("skipped", skipped), ("failed", failed), ("pending", pending)];
        counts
            .iter()
            .filter(|(name, _)| self.results.iter().any(|result| result == name))
            .map(|(_, count)| **count)
            .sum()
    }

    fn cells(operation: Operation, items: Vec<Item>, pruned: Option<Pruned>, payload: &Payload) -> Vec<Cell> {
        let rows = items.into_iter().map(|item| Self::item(item, payload)).collect();
        vec![
            operation.operation_id.into(),
            operation.action.into(),
            operation.state.into(),
            operation.service.into(),
            operation.reason.into(),
            operation.ticket.into(),
            operation.actor.into(),
            operation.os_user.into(),
            operation.host.into(),
            operation.database_role.into(),
            operation.started_at.into(),
            operation.settled_at.into(),
            operation.matched.into(),
            operation.done.into(),
            operation.skipped.into(),
            operation.failed.into(),
            operation.pending.into(),
            operation.error.into(),
            operation.glass_broken_at.into(),
            command_line(&operation.argv).into(),
            json(operation.selection),
            json(operation.parameters),
            operation.tool_version.into(),
            operation.era.into(),
            pruned.map(|pruned| pruned.pruned_at).into(),
            pruned.map(|pruned| pruned.pruned_by).into(),
            Cell::Rows(Rows { columns: ITEM, rows }),
            operation.undone.into(),
        ]
    }

    fn item(mut item: Item, payload: &Payload) -> Vec<Cell> {
        let changes = changes(item.before.as_ref(), item.after.as_ref(), |column| payload.shown(column));
        for image in [&mut item.before, &mut item.after].into_iter().flatten() {
            *image = payload.shown(image);
        }
        vec![
            item.named.into(),
            item.result.into(),
            item.code.into(),
            item.message.into(),
            Cell::List(changes),
            item.source_table.into(),
            item.message_id.into(),
            item.dead_letter_id.into(),
            item.stream_id.into(),
            item.before.filter(|image| !image.is_null()).into(),
            item.after.filter(|image| !image.is_null()).into(),
        ]
    }
}

/// An operation, its items, that images of theirs were pruned, and how it stood with a second person.
type Found = (Operation, Vec<Item>, Option<Pruned>, Option<String>);

/// An operation, its items, and that images of theirs were pruned.
type Recorded = (Operation, Vec<Item>, Option<Pruned>);

/// Whether there is something that `undo` can take back.
fn can_be_undone(operation: &Operation) -> bool {
    let action = Action::ALL.iter().find(|action| action.name() == operation.action);
    action.is_some_and(|action| action.can_be_undone())
        && operation.settled_at.is_some()
        && operation.done > operation.undone.unwrap_or_default()
}

fn print_message_ids(context: &mut Context<'_>, shown: &[Recorded]) -> Result<()> {
    let changed = shown.iter().flat_map(|(_, items, _)| items).filter(|item| item.result == "done");
    let ids: BTreeSet<Uuid> = changed.filter_map(|item| item.message_id).collect();
    context.console.print(&ids.iter().map(|id| format!("{id}\n")).collect::<String>())
}

fn warn_of_unknown(
    context: &mut Context<'_>,
    status: ExitStatus,
    any_known: bool,
    unknown: &[String],
) -> ExitStatus {
    for id in unknown {
        context.console.warn(&format!("no recorded change is about {id}"));
    }
    if !any_known && !unknown.is_empty() {
        context.console.note(&format!("{} lists the recorded changes", command!("audit list")));
    }
    status_of_shown(status, any_known, !unknown.is_empty())
}

fn json(value: Value) -> Cell {
    if value.as_object().is_some_and(Map::is_empty) { Cell::None } else { Cell::Json(value) }
}

/// The words as a shell takes them.
fn command_line(argv: &[String]) -> String {
    let plain = |c: char| c.is_alphanumeric() || "-_./:=,@%+".contains(c);
    let quoted: Vec<String> = argv
        .iter()
        .map(|word| match word.as_str() {
            word if !word.is_empty() && word.chars().all(plain) => word.to_owned(),
            word => format!("'{}'", word.replace('\'', r"'\''")),
        })
        .collect();
    quoted.join(" ")
}

const ITEM: &[Column] = &[
    Column::new("id", "the id as it was given").whole(),
    Column::new("result", "done, skipped, failed or pending"),
    Column::new("code", "why it was not changed: a word for scripts"),
    Column::new("message", "what was done, or why not").whole(),
    Column::new("changes", "the columns that changed: before → after").whole(),
    Column::new("table", "outbox, inbox, perspective or broker"),
    Column::new("message_id", "the message (event_work_id of a perspective event)").wide(),
    Column::new("dead_letter_id", "the dead letter").wide(),
    Column::new("stream_id", "the stream").wide(),
    Column::new("before", "the row as it was, without bodies and redacted unless --raw").wide(),
    Column::new("after", "what describes the row afterwards").wide(),
];

/// The report of `audit show`.
pub static KIND: Kind = Kind {
    name: "operation",
    version: 1,
    doc: "One operation with what it did to each item",
    columns: &[
        Column::new("operation_id", "the operation"),
        Column::new("action", "what was done"),
        Column::new("state", "settled (it ended), refused (nothing was changed), failed or running"),
        Column::new("service", "the schema of the service"),
        Column::new("reason", "why"),
        Column::new("ticket", "the ticket of the incident"),
        Column::new("actor", "who did it"),
        Column::new("os_user", "the OS user").wide(),
        Column::new("host", "the host that it was done from").wide(),
        Column::new("database_role", "the database role").wide(),
        Column::new("started_at", "when it began"),
        Column::new("settled_at", "when it ended").wide(),
        Column::new("matched", "how many items it was about: done + skipped + failed + pending"),
        Column::new("done", "how many items were changed"),
        Column::new("skipped", "how many items were left alone because of their state"),
        Column::new("failed", "how many items could not be changed"),
        Column::new("pending", "how many items were not looked at"),
        Column::new("error", "what went wrong"),
        Column::new(
            "glass_broken_at",
            "when somebody went on without the approval of a second person that it needed",
        ),
        Column::new("command", "the command line, without secrets"),
        Column::new("selection", "what was selected").wide(),
        Column::new("parameters", "the options that changed what was done").wide(),
        Column::new("tool_version", "the version of this program").wide(),
        Column::new("era", "the era of the service's schema").wide(),
        Column::new(
            "pruned_at",
            "when the copies of rows were last deleted from the record: before and after are null since",
        ),
        Column::new("pruned_by", "the operation that deleted them"),
        Column::nested("items", "what became of each item", ITEM),
        Column::new("undone", "how many of the changed items were taken back since; null: none"),
    ],
    id: "operation_id",
    shape: Shape::Record,
    summary: &[],
};
