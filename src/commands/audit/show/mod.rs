//! `whizbang audit show`: shows operations and their effect on each item.

mod kind;
mod screen;

use std::collections::BTreeSet;

use clap::Args;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use serde_json::Value;
use uuid::Uuid;

pub use self::kind::KIND;
use super::affected::{self, AffectedMessages, MessageQuery, OTHER_SCREEN_LINES};
use super::row_changes::describe_changes;
use crate::base::ids::IdSpace;
use crate::base::sentences::as_clause;
use crate::base::text::counted;
use crate::changes::verbs::undo;
use crate::commands::operation::describe::{
    describe_approval, describe_changed_pace, describe_hidden_items, describe_pruning,
};
use crate::domain::change::{ChangeAction, ItemResult};
use crate::domain::redact::RawErrors;
use crate::domain::sort_order::TimeOrder;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::at_least::at_least;
use crate::flags::ids::{IdArgs, lookup_status};
use crate::flags::view_reason::ViewReasonArgs;
use crate::invocation::suggest::{command, quote};
use crate::output::format::{Layout, NextStep, Summary};
use crate::reporting::payload::PayloadFormatter;
use crate::reporting::view_log::ViewedMessages;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::audit::{self, AuditedItem, AuditedOperation, OperationFilter};
use crate::store::operator::bulk::{self, OperationProgress, ResultGroup};
use crate::store::operator::retention::{self, PruneSummary};

const DEFAULT_OPERATIONS: u32 = 50;
const DEFAULT_ITEMS: u32 = 100;
/// For more items than this, finding out whether an undo would be too late takes too long.
const MAX_COMPARED_ITEMS: i64 = 2_000;

#[derive(Args, Clone, Debug)]
#[command(mut_arg("ids", |arg| arg.help(
    "IDs of operations, or of the messages, dead letters or streams they changed; `-` reads IDs \
     from standard input"
)))]
pub struct AuditShowArgs {
    #[command(flatten)]
    ids: IdArgs,
    /// Show at most N operations, newest first [default: 50, or all for csv, ndjson and ids]
    #[arg(long, value_name = "N", value_parser = at_least(1_u32))]
    limit: Option<u32>,
    /// Show at most N items of each operation [default: 100, or as many as fit the terminal]
    #[arg(long, value_name = "N", value_parser = at_least(1_u32))]
    items: Option<u32>,
    /// List every message with its type, tenant and outcome
    #[arg(long, conflicts_with_all = ["items", "raw", "message_ids"])]
    each: bool,
    /// List only the messages with one of these outcomes, such as failed-again or waiting
    /// (comma-separated)
    #[arg(
        long = "outcome",
        value_name = "OUTCOME",
        value_delimiter = ',',
        value_parser = affected::parse_outcome,
        conflicts_with_all = ["items", "raw", "message_ids"]
    )]
    outcomes: Vec<String>,
    /// Show only the items that the change itself left with one of these results (comma-separated)
    #[arg(
        long = "result",
        value_name = "RESULT",
        value_delimiter = ',',
        value_parser = PossibleValuesParser::new(["done", "skipped", "failed", "pending"])
            .try_map(|name| name.parse::<ItemResult>())
    )]
    results: Vec<ItemResult>,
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
        let input = self.ids.read_for_lookup(context.console)?;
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

        let ids = operations.iter().map(|it| it.operation.operation_id);
        context.console.abbreviate(IdSpace::Operations, ids);

        self.point_to_later_failures(context, &operations);

        let status = if self.message_ids {
            print_message_ids(context, &operations)?;
            ExitStatus::Ok
        } else if self.each
            || !self.outcomes.is_empty()
            || context.console.layout().asks_for_payloads()
        {
            self.list_messages(context, &operations, &input.ids).await?
        } else {
            self.show_operations(context, operations, &input.ids)
                .await?
        };
        Ok(warn_about_unknown_ids(
            context,
            status,
            any_found,
            &unknown_ids,
        ))
    }

    /// People take `--result failed` for the messages that have failed since the change.
    fn point_to_later_failures(&self, context: &mut Context<'_>, operations: &[RecordedOperation]) {
        let asks_for_failures = self.results == [ItemResult::Failed];
        for operation in operations.iter().map(|it| &it.operation) {
            let action = operation.action.known();
            if asks_for_failures && action.is_some_and(ChangeAction::runs_messages) {
                let id = operation.operation_id;
                let list = command!("audit show {id} --outcome failed-again");
                let step = NextStep::new(&list, "list those that failed afterwards");
                context.console.suggest_in_any_format(step);
            }
        }
    }

    async fn list_messages(
        &self,
        context: &mut Context<'_>,
        operations: &[RecordedOperation],
        asked_ids: &[Uuid],
    ) -> Result<ExitStatus> {
        context.console.layout().select_columns(&affected::KIND)?;

        let mut rows = Vec::new();
        for recorded in operations {
            let operation = &recorded.operation;
            let id = operation.operation_id;
            let progress = recorded.progress.as_ref();
            if let Some(message) = progress.and_then(|it| describe_hidden_items(id, it)) {
                return Err(Error::new(ExitStatus::Forbidden, as_clause(&message)));
            }

            let query = self.message_query(operation, usize::MAX);
            let mut messages = AffectedMessages::fetch(context, query).await?;
            if messages.is_empty() && self.count_matching(operation) > 0 {
                let note = format!("The items of operation {id} are not messages.");
                context.console.note(&note);
            }
            messages.keep_outcomes(&self.outcomes);
            if context.console.layout().shows_screen() {
                messages.prepare_screen(context, asked_ids);
            }
            rows.extend(messages.into_rows(&operation.service));
        }
        context.emit(&affected::KIND, &rows, &Summary::new())
    }

    fn message_query<'a>(
        &'a self,
        operation: &'a AuditedOperation,
        max_rows: usize,
    ) -> MessageQuery<'a> {
        MessageQuery {
            needs_outcomes: !self.outcomes.is_empty(),
            operation: operation.operation_id,
            action: operation.action.known(),
            service: &operation.service,
            results: &self.results,
            item_count: self.count_matching(operation).unsigned_abs(),
            max_rows,
        }
    }

    async fn show_operations(
        &self,
        context: &mut Context<'_>,
        operations: Vec<RecordedOperation>,
        asked_ids: &[Uuid],
    ) -> Result<ExitStatus> {
        let payload = PayloadFormatter::for_audit_log(&context.settings, self.raw);
        let _raw_errors = self.raw.then(RawErrors::show);
        if self.raw {
            Self::exposed_messages(&operations)
                .record(context, &self.view_reason.action_reason(&context.settings)?)
                .await;
        }

        let room = context.console.layout().room_for_rows(OTHER_SCREEN_LINES);
        let max_rows = match (self.items, room) {
            (None, Some(room)) => room,
            (items, _) => items.unwrap_or(DEFAULT_ITEMS) as usize,
        };

        let mut rows = Vec::from_iter(operations.into_iter().map(|it| it.into_row(&payload)));
        if context.console.layout().shows_screen() {
            for row in &mut rows {
                let query = self.message_query(&row.operation, max_rows);
                row.messages = AffectedMessages::fetch(context, query).await?;
                row.messages.prepare_screen(context, asked_ids);
            }
        }

        let status = context.show_or_emit(&KIND, &rows, &Summary::new(), |layout| {
            screen::draw(&rows, asked_ids, self.raw, layout)
        })?;

        for note in self.notes(&rows, context.console.layout()) {
            context.console.note(&note);
        }
        if let Some(id) = find_undoable_change(context, &rows).await {
            context.suggest(&command!("undo {id}"), "undo it");
        }
        if let [row] = &rows[..] {
            let id = row.operation.operation_id;
            if row
                .progress
                .as_ref()
                .is_some_and(OperationProgress::is_open)
            {
                context.suggest(&command!("operation show {id}"), "see how to finish it");
            }
            row.messages.suggest_steps(context, id);
            context.console.suggest(related_operations(&row.operation));
        }
        Ok(status)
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
            } else if hidden_count > 0 && (row.messages.is_empty() || self.raw) {
                let hidden = counted(hidden_count, "more item", "more items");
                notes.push(format!(
                    "Operation {id} has {hidden}. Use --items {} to list them all.",
                    self.count_matching(&row.operation)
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
            self.items.unwrap_or(DEFAULT_ITEMS).into()
        };

        let layout = context.console.layout();
        let shows_screen = layout.shows_screen();
        let limit = self
            .limit
            .unwrap_or(layout.format.default_limit(DEFAULT_OPERATIONS));

        let read = async |tx: &mut ReadTx<'_>| {
            let operations =
                audit::list(tx, &filter, TimeOrder::Newest, None, limit.into()).await?;
            let mut recorded_operations = Vec::new();
            for operation in operations {
                let id = operation.operation_id;
                let mut results = Vec::new();
                if shows_screen && operation.done < operation.matched {
                    results = bulk::fetch_results(tx, id).await?;
                    results.retain(|it| {
                        self.results.is_empty() || self.results.iter().any(|r| it.result.is(*r))
                    });
                }

                recorded_operations.push(RecordedOperation {
                    operation,
                    results,
                    items: audit::fetch_items(tx, id, item_limit, self.raw, &self.results).await?,
                    pruned: retention::fetch_prune_summary(tx, id).await?,
                    progress: bulk::fetch_operation(tx, id).await?,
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
            (ItemResult::Done, operation.done),
            (ItemResult::Skipped, operation.skipped),
            (ItemResult::Failed, operation.failed),
            (ItemResult::Pending, operation.pending),
        ];
        counts
            .iter()
            .filter(|(result, _)| self.results.contains(result))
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
    results: Vec<ResultGroup>,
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
            results: self.results,
            messages: AffectedMessages::default(),
        }
    }
}

pub struct OperationRow {
    operation: AuditedOperation,
    items: Vec<AuditItemRow>,
    pruned: Option<PruneSummary>,
    progress: Option<OperationProgress>,
    changed_paces: Vec<Value>,
    /// The counts of all items by result and reason. Like `messages`, only the screen has them.
    results: Vec<ResultGroup>,
    messages: AffectedMessages,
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

/// Leads to the operations that `audit list` folds into this one's row.
fn related_operations(operation: &AuditedOperation) -> Option<NextStep> {
    let (command, purpose) = match operation.action.known()? {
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
async fn find_undoable_change(context: &mut Context<'_>, rows: &[OperationRow]) -> Option<Uuid> {
    let is_change =
        |row: &&OperationRow| !row.items.is_empty() && !row.operation.action.is(ChangeAction::Look);
    let [row] = Vec::from_iter(rows.iter().filter(is_change))[..] else {
        return None;
    };

    let is_undoable = is_worth_undoing(context, &row.operation).await;
    is_undoable.then_some(row.operation.operation_id)
}

/// Whether to suggest undoing an operation. If its rows can't be read quickly, `undo` decides.
async fn is_worth_undoing(context: &mut Context<'_>, operation: &AuditedOperation) -> bool {
    let Some(action) = operation.action.known() else {
        return false;
    };
    let has_effect =
        operation.settled_at.is_some() && operation.done > operation.undone.unwrap_or_default();
    if !has_effect || !action.can_be_undone() || !context.console.layout().is_human_readable() {
        return false;
    }
    // People come here to read why a colleague has stopped a message.
    let is_stop = matches!(
        action,
        ChangeAction::Park | ChangeAction::Hold | ChangeAction::Promote
    );
    if is_stop && context.reader().name != operation.actor {
        return false;
    }
    // Ending the hold of a compensation would let a message undo it.
    if operation.is_part_of_repair {
        return false;
    }
    if operation.done > MAX_COMPARED_ITEMS {
        return true;
    }

    let read =
        async |tx: &mut ReadTx<'_>| undo::is_too_late(tx, operation.operation_id, action).await;
    let is_too_late = context.store.read_service(&operation.service, read).await;
    !is_too_late.unwrap_or_default()
}

fn print_message_ids(context: &mut Context<'_>, operations: &[RecordedOperation]) -> Result<()> {
    let ids: BTreeSet<Uuid> = operations
        .iter()
        .flat_map(|recorded| &recorded.items)
        .filter(|item| item.result.is(ItemResult::Done))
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
