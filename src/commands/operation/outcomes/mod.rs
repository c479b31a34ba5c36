//! Reports what has happened to messages since an operation changed them.

mod screen;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use serde_json::json;
use strum::VariantArray;
use uuid::Uuid;

pub use self::screen::{describe_delay, remarks};
use crate::base::text::{escape_terminal, truncate_width};
use crate::commands::audit::affected;
use crate::domain::outcome::{MessageFate, MessageOutcome, Outcome, OutcomeLabel};
use crate::domain::signature::{ErrorSignature, signature};
use crate::error::Result;
use crate::invocation::suggest::command;
use crate::output::format::{
    Cell, Format, Layout, ReportKind, ReportShape, Screen, Summary, TimedStatus, fields,
};
use crate::output::terminal::Console;
use crate::reporting::error_cells::{error_cell, short_headline};
use crate::reporting::outcome_links;
use crate::session::context::Context;
use crate::store::operator::bulk::OperationProgress;
use crate::store::operator::outcomes::fetch_outcomes;

/// Messages with the same outcome.
pub struct OutcomeGroup {
    operation: Uuid,
    count: i64,
    incarnations: i64,
    first: MessageOutcome,
    signature: Option<ErrorSignature>,
}

/// The maximum number of repeated failures that are listed individually.
pub const MAX_LISTED_FAILURES: usize = 5;
const ERROR_WIDTH: usize = 120;

/// Says what became of the messages: `8 messages were sent and 2 failed again.`
pub fn summarize(items: &[MessageOutcome]) -> String {
    OutcomeLabel::summarize(items.iter().map(|item| item.outcome.label()))
        .unwrap_or_else(|| "The operation either changed no messages or was undone.".to_owned())
}

/// Says what the outcomes don't prove.
pub fn blind_spots(items: &[MessageOutcome]) -> impl Iterator<Item = &'static str> {
    let labels = items.iter().map(|item| item.outcome.label());
    BTreeSet::from_iter(labels.filter_map(OutcomeLabel::blind_spot)).into_iter()
}

/// Warns about the first few messages that failed again, with their new errors.
pub fn warn_about_failures(console: &mut Console, operation: Uuid, failures: &[&MessageOutcome]) {
    for item in failures.iter().take(MAX_LISTED_FAILURES) {
        let error = item
            .error
            .as_deref()
            .map(short_headline)
            .unwrap_or_default();
        let error = truncate_width(&escape_terminal(&error), ERROR_WIDTH).into_owned();
        console.warn(&format!("{} failed again: {error}", item.latest_id));
    }

    if failures.len() > MAX_LISTED_FAILURES {
        let list = command!("audit show {operation} --outcome failed-again");
        console.note(&format!("Run {list} to list all failures."));
    }
}

/// Draws a count for each outcome and error.
pub fn draw(id: Uuid, items: &[MessageOutcome], layout: &Layout) -> Screen {
    let per_message = false;
    screen::draw_groups(items, &group_items(id, items, per_message), layout)
}

/// Sums up the outcomes on standard error, beside a report that has no fields for them.
pub fn note_beside_report(console: &mut Console, id: Uuid, items: &[MessageOutcome]) {
    console.note(&summarize(items));
    let failures = Vec::from_iter(items.iter().filter(|item| item.outcome.has_failed_again()));
    warn_about_failures(console, id, &failures);
    outcome_links::suggest(console, id, items.iter());
}

/// Prints the outcomes of the changed messages in groups, or individually with `per_message`.
pub async fn report(
    context: &mut Context<'_>,
    operation: &OperationProgress,
    id: Uuid,
    per_message: bool,
) -> Result<()> {
    context.store.narrow_to_service(&operation.service)?;
    if per_message && context.console.layout().shows_screen() && operation.tally().done > 0 {
        return affected::show_changed_messages(context, id, operation).await;
    }

    let items = context
        .store
        .read(async |tx| fetch_outcomes(tx, id, None).await)
        .await?;
    print(context, id, operation, &items, per_message)
}

pub(super) fn print(
    context: &mut Context<'_>,
    id: Uuid,
    operation: &OperationProgress,
    items: &[MessageOutcome],
    per_message: bool,
) -> Result<()> {
    context.update_layout();
    let console = &mut *context.console;
    let per_message = per_message || console.layout().format == Format::Ids;
    let groups = group_items(id, items, per_message);

    if console.layout().shows_screen() {
        console.show(&screen::draw_groups(items, &groups, console.layout()))?;
    } else {
        console.emit(&KIND, &groups, None, &summary(id, operation, items))?;
        console.note(&summarize(items));
        for remark in remarks(items.iter(), console.layout()) {
            console.note(&remark);
        }
    }

    for blind_spot in blind_spots(items) {
        console.note(blind_spot);
    }
    outcome_links::suggest(console, id, items.iter());
    Ok(())
}

/// Groups the items by the fields of the report, unless `per_message` is set. The worst outcomes
/// come first, and among them the largest groups.
fn group_items(operation: Uuid, items: &[MessageOutcome], per_message: bool) -> Vec<OutcomeGroup> {
    let mut groups = BTreeMap::new();
    for item in items {
        let signature = item.error.as_deref().and_then(signature);
        let key = (
            item.outcome.fate_field(),
            item.outcome.evidence_field(),
            describe(item.outcome),
            item.outcome.label(),
            signature,
            per_message.then_some(item.ordinal),
        );
        let group = groups.entry(key).or_insert_with(|| OutcomeGroup {
            operation,
            count: 0,
            incarnations: 0,
            first: item.clone(),
            signature,
        });
        group.count += 1;
        group.incarnations = group.incarnations.max(item.incarnations);
    }

    let mut groups = Vec::from_iter(groups.into_values());
    groups.sort_by_key(|group| {
        let outcome = group.first.outcome;
        (
            outcome.fate_field(),
            !outcome.has_failed_again(),
            Reverse(group.count),
            group.first.ordinal,
        )
    });
    groups
}

fn describe(outcome: Outcome) -> &'static str {
    let setback = outcome.describe_setback();
    setback.unwrap_or_else(|| outcome.label().words())
}

fn summary(id: Uuid, operation: &OperationProgress, items: &[MessageOutcome]) -> Summary {
    let mut summary = Summary::new();
    summary.insert("operation_id".to_owned(), json!(id));
    summary.insert("skipped".to_owned(), json!(operation.tally().skipped));
    for &fate in MessageFate::VARIANTS {
        let fates = items.iter().map(|item| item.outcome.fate_field());
        let count = fates.filter(|&it| it == fate).count();
        summary.insert(fate.name().replace('-', "_"), json!(count));
    }
    summary
}

fn outcome_cell(group: &OutcomeGroup) -> Cell {
    let outcome = group.first.outcome;
    Cell::from(TimedStatus {
        word: outcome.fate_field().name(),
        label: describe(outcome),
        at: None,
    })
}

fn evidence_cell(group: &OutcomeGroup) -> Cell {
    let evidence = group.first.outcome.evidence_field();
    evidence.map(<&str>::from).into()
}

fn signature_text(group: &OutcomeGroup) -> Option<String> {
    group.signature.map(|signature| signature.to_string())
}

/// The report of `operation show --outcomes`.
pub static KIND: ReportKind<OutcomeGroup> = ReportKind {
    name: "operation-outcomes",
    version: 1,
    doc: "A group of an operation's messages with the same outcome, or a single message",
    columns: &fields!(|group| {
        /// the operation
        [wide_only] operation_id: group.operation,
        /// dead-again, refused (the service did not requeue it), failing (still queued and has
        /// failed again), sent-damaged (by the retry of an older service), maybe-deleted (gone,
        /// possibly deleted without being handled), not-requeued (the change left it a dead letter,
        /// or purged that), waiting, settled (gone, with no new dead letter), or processed
        outcome: outcome_cell(group),
        /// evidence for the outcome: dead-letter, row, event, receptor or cursor; null if the
        /// message is simply gone
        [wide_only] evidence: evidence_cell(group),
        /// number of messages
        count,
        /// signature of the new error
        signature: signature_text(group),
        /// the first message's new error, truncated to 4,000 characters
        error: error_cell(group.first.error.as_deref()),
        /// the first message in the group
        message_id: group.first.message_id,
        /// its newest dead letter since the operation; null if that was purged
        [low_priority] dead_letter_id: group.first.dead_letter_id,
        /// highest number of dead letters for any one message since the operation
        [wide_only] incarnations,
        /// the outcome in the words of the screens, such as sent or handed to receptors
        [wide_only] shown_as: group.first.outcome.label().words(),
    }),
    id: "message_id",
    shape: ReportShape::List,
    summary: &[
        ("operation_id", "the operation"),
        (
            "skipped",
            "items that the operation left out, which have no outcome",
        ),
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
            "sent_damaged",
            "messages that an older service's retry sent in a form that receivers can't read",
        ),
        (
            "maybe_deleted",
            "messages that are gone and may have been deleted without being handled",
        ),
        (
            "not_requeued",
            "messages whose dead letters have not been requeued",
        ),
        ("waiting", "messages waiting in their work table"),
        (
            "settled",
            "messages that are gone without a new dead letter",
        ),
        (
            "processed",
            "messages that a row shows were sent, or handed to their receptors or projection",
        ),
    ],
};
