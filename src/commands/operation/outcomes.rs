//! Reports what has happened to messages since an operation changed them.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use serde_json::json;
use uuid::Uuid;

use crate::base::text::{escape_terminal, truncate_width};
use crate::domain::error_text::headline;
use crate::domain::outcome::MessageFate;
use crate::domain::signature::{ErrorSignature, signature};
use crate::error::Result;
use crate::invocation::suggest::{SuggestedCommand, command};
use crate::output::format::{Cell, Column, Format, ReportKind, ReportShape, Summary, TimedStatus};
use crate::output::terminal::Console;
use crate::reporting::error_cells::error_cell;
use crate::session::context::Context;
use crate::store::operator::bulk::OperationProgress;
use crate::store::operator::outcomes::{self, ItemFate};

/// Messages with the same outcome.
pub struct OutcomeGroup {
    operation: Uuid,
    count: i64,
    incarnations: i64,
    first: ItemFate,
    signature: Option<ErrorSignature>,
}

/// The maximum number of repeated failures that are listed individually.
pub const MAX_LISTED_FAILURES: usize = 5;
const ERROR_WIDTH: usize = 120;

/// Summarizes the outcomes, as in `8 of 10 handled, 2 failed again`.
pub fn summarize(items: &[ItemFate]) -> String {
    let count =
        |matches: fn(MessageFate) -> bool| items.iter().filter(|item| matches(item.fate)).count();
    let handled = count(|fate| matches!(fate, MessageFate::Processed | MessageFate::Settled));
    let others = [
        (count(|fate| fate == MessageFate::Waiting), "still waiting"),
        (count(MessageFate::failed_again), "failed again"),
        (
            count(|fate| fate == MessageFate::MaybeDeleted),
            "possibly deleted without being handled",
        ),
    ];

    let mut sentence = format!("{handled} of {} handled", items.len());
    for (count, label) in others {
        if count > 0 {
            sentence.push_str(&format!(", {count} {label}"));
        }
    }
    sentence
}

/// Prints the new errors of the first few messages that failed again, with commands that show more.
pub fn print_repeated_failures(console: &mut Console, operation: Uuid, failures: &[&ItemFate]) {
    for item in failures.iter().take(MAX_LISTED_FAILURES) {
        let error = item.error.as_deref().map(headline).unwrap_or_default();
        let error = truncate_width(&escape_terminal(&error), ERROR_WIDTH).into_owned();
        console.warn(&format!("{} failed again: {error}", item.message_id));
        console.note(&format!("  details: {}", details_command(item).line()));
    }

    if failures.len() > MAX_LISTED_FAILURES {
        let list = command!("operation show {operation} --outcomes --each");
        console.note(&format!("  list all failures: {}", list.line()));
    }
}

fn details_command(item: &ItemFate) -> SuggestedCommand {
    match item.dead_letter_id {
        Some(id) => command!("dlq show {id}"),
        None => command!("message show {}", item.message_id),
    }
}

/// Prints the outcomes of the changed messages in groups, or individually with `per_message`.
///
/// Fails with a schema error if the service keeps no dead letters.
pub async fn report(
    context: &mut Context<'_>,
    operation: &OperationProgress,
    id: Uuid,
    per_message: bool,
) -> Result<()> {
    context.store.narrow_to_service(&operation.service)?;
    let items = context
        .store
        .read(async |tx| outcomes::fetch_item_fates(tx, id, None).await)
        .await?;
    context.update_layout();

    let note = if items.is_empty() {
        "nothing to follow, because nothing was changed or all changes were undone".to_owned()
    } else {
        summarize(&items)
    };
    let summary = summary(id, &items);
    let any_maybe_deleted = items
        .iter()
        .any(|item| item.fate == MessageFate::MaybeDeleted);
    let per_message = per_message || context.console.layout().format == Format::Ids;
    let groups = group_items(id, items, per_message);

    context.console.emit(&KIND, &groups, None, &summary)?;
    context.console.note(&note);
    if let Some(group) = groups.iter().find(|group| group.first.fate.failed_again()) {
        context.suggest(&details_command(&group.first), "see the first failure");
    }
    if any_maybe_deleted {
        context.console.note(
            "some messages may have been deleted without being handled; the service deletes inbox \
             rows that have no handler or aren't leased within its retention period",
        );
    }

    Ok(())
}

/// Groups the items by outcome, evidence and new error, unless `per_message` is set. The groups are
/// in the order of `MessageFate::ALL`, and then largest first.
fn group_items(operation: Uuid, items: Vec<ItemFate>, per_message: bool) -> Vec<OutcomeGroup> {
    let mut groups: Vec<OutcomeGroup> = Vec::new();
    let mut indexes = BTreeMap::new();
    for item in items {
        let signature = new_error(&item).and_then(signature);
        let key = (
            item.fate,
            item.evidence,
            signature,
            per_message.then_some(item.ordinal),
        );
        let index = *indexes.entry(key).or_insert(groups.len());

        match groups.get_mut(index) {
            Some(group) => {
                group.count += 1;
                group.incarnations = group.incarnations.max(item.incarnations);
            }
            None => groups.push(OutcomeGroup {
                operation,
                count: 1,
                incarnations: item.incarnations,
                first: item,
                signature,
            }),
        }
    }

    groups.sort_by_key(|group| {
        let rank = MessageFate::ALL
            .iter()
            .position(|fate| *fate == group.first.fate);
        (rank, Reverse(group.count), group.first.ordinal)
    });
    groups
}

fn summary(operation: Uuid, items: &[ItemFate]) -> Summary {
    let mut summary = Summary::new();
    summary.insert("operation_id".to_owned(), json!(operation));
    for fate in MessageFate::ALL {
        let count = items.iter().filter(|item| item.fate == fate).count();
        summary.insert(fate.name().replace('-', "_"), json!(count));
    }
    summary
}

/// Returns the item's error if its message has failed again.
fn new_error(item: &ItemFate) -> Option<&str> {
    if item.fate.failed_again() {
        item.error.as_deref()
    } else {
        None
    }
}

fn outcome_cell(group: &OutcomeGroup) -> Cell {
    let fate = group.first.fate;
    Cell::from(TimedStatus {
        word: fate.name(),
        label: fate.label(),
        at: None,
    })
}

fn signature_text(group: &OutcomeGroup) -> Option<String> {
    group.signature.map(|signature| signature.to_string())
}

/// The report of `operation show --outcomes`.
pub static KIND: ReportKind<OutcomeGroup> = ReportKind {
    name: "operation-outcomes",
    version: 1,
    doc: "A group of an operation's messages with the same outcome, or a single message",
    columns: &[
        Column::new("operation_id", "the operation")
            .wide_only()
            .with_cell(|group| group.operation.into()),
        Column::new(
            "outcome",
            "dead-again, refused (the service did not requeue it), failing (still queued and has \
             failed again), maybe-deleted (gone, possibly deleted without being handled), waiting, \
             settled (gone, with no new dead letter), or processed",
        )
        .with_cell(outcome_cell),
        Column::new(
            "evidence",
            "evidence for the outcome: dead-letter, row, event, receptor or cursor; null if the \
             message is simply gone",
        )
        .wide_only()
        .with_cell(|group| group.first.evidence.map(|evidence| evidence.name()).into()),
        Column::new("count", "number of messages")
            .align_right()
            .with_cell(|group| group.count.into()),
        Column::new("signature", "signature of the new error")
            .with_cell(|group| signature_text(group).into()),
        Column::new(
            "error",
            "the first message's new error, truncated to 4,000 characters",
        )
        .with_cell(|group| error_cell(new_error(&group.first))),
        Column::new("message_id", "the first message in the group")
            .with_cell(|group| group.first.message_id.into()),
        Column::new(
            "dead_letter_id",
            "its newest dead letter since the operation",
        )
        .low_priority()
        .with_cell(|group| group.first.dead_letter_id.into()),
        Column::new(
            "incarnations",
            "highest number of dead letters for any one message since the operation",
        )
        .wide_only()
        .align_right()
        .with_cell(|group| group.incarnations.into()),
    ],
    id: "message_id",
    shape: ReportShape::List,
    summary: &[
        ("operation_id", "the operation"),
        ("dead_again", "messages that were dead-lettered again"),
        (
            "refused",
            "messages that the service was asked to requeue but did not",
        ),
        (
            "failing",
            "messages that are still queued and have failed again",
        ),
        (
            "maybe_deleted",
            "messages that are gone and may have been deleted without being handled",
        ),
        ("waiting", "messages waiting in their work table"),
        (
            "settled",
            "messages that are gone without a new dead letter",
        ),
        ("processed", "messages confirmed to have run"),
    ],
};
