//! Reads only a part of a very large table, if the store's depth is bounded.
//!
//! A part is a range of an index. [`narrow`] finds the id at its edge and notes what is omitted,
//! and statements then stop at that [`scan_cutoff`]. If the table ends before the edge, they read
//! everything, so outdated statistics never make a complete result look partial.

use uuid::Uuid;

use super::filters::verdict_filter::AdmittedRows;
use super::filters::{self, FilterContext};
use super::fragments::FILTERED_DEAD_LETTERS;
use crate::domain::filter::DeadLetterFilter;
use crate::domain::sort_order::TimeOrder;
use crate::error::Result;
use crate::store::postgres::depth::{ReadDepth, ScanCutoff};
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    OUTBOX = [include_str!("partial_reads/outbox.sql")];

    // Finds the stream in which the first scheduled outbox rows end, by idx_outbox_scheduled_for.
    SCHEDULED = ["
        SELECT w.stream_id
        FROM outbox_rows AS w
        WHERE w.scheduled_for > now() AND w.stream_id IS NOT NULL
        ORDER BY w.stream_id
        OFFSET $rows_to_skip::int LIMIT 1"];

    // Finds the first dead letter beyond the newest or oldest ones that pass the filter. Only one
    // branch runs. Nearly all random ids sort after today's UUIDv7 (facts §1.9). They are not
    // counted, so that they can't displace new ones.
    DEAD_LETTERS = [FILTERED_DEAD_LETTERS, "
        (SELECT d.dead_letter_id FROM passing AS d
         WHERE $newest_first AND d.dead_letter_id <
               first_uuid_of_tomorrow()
         ORDER BY d.dead_letter_id DESC OFFSET $rows_to_skip::int LIMIT 1)
        UNION ALL
        (SELECT d.dead_letter_id FROM passing AS d WHERE NOT $newest_first
         ORDER BY d.dead_letter_id OFFSET $rows_to_skip::int LIMIT 1)"],
        needs: ["wh_dead_letters"];
}

const ERROR_CONTEXT: &str = "choose which part of a large table to read";
/// Rows that are scattered over the table, or whose error texts are read, cost about this many
/// times as much.
const COST_FACTOR: i32 = 10;

/// The part of a very large table that a scan is restricted to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TablePart {
    /// Outbox rows, by default the oldest.
    Outbox,
    /// Like `Outbox`, unless so few rows have failed that their index finds all of them quickly.
    Failed,
    /// The scheduled outbox rows of the first streams. Streams stay whole, so their heads are the
    /// true ones.
    Scheduled,
    /// Dead letters, by default the newest.
    DeadLetters,
}

impl TablePart {
    const fn column(self) -> &'static str {
        match self {
            Self::Outbox | Self::Failed => "message_id",
            Self::Scheduled => "stream_id",
            Self::DeadLetters => "dead_letter_id",
        }
    }
}

/// Returns the store's row limit, if it has one and the statistics say that the part's table is
/// very large.
pub fn row_limit(tx: &ReadTx<'_>, part: TablePart) -> Option<i32> {
    let ReadDepth::Bounded(row_limit) = tx.bounds.depth else {
        return None;
    };

    let (table, factor) = if part == TablePart::DeadLetters {
        ("wh_dead_letters", 1)
    } else {
        ("wh_outbox", 10)
    };
    let estimate = *tx.capabilities().estimated_rows.get(table)?;
    (estimate > i64::from(row_limit) * factor).then_some(row_limit)
}

/// Narrows the transaction's scans to `part` if its table is very large. Returns whether any rows
/// are omitted.
///
/// A failure narrows nothing and keeps the transaction usable. The scan itself then reports the
/// problem.
pub async fn narrow(tx: &mut ReadTx<'_>, part: TablePart) -> bool {
    let end = if part == TablePart::DeadLetters {
        TimeOrder::Newest
    } else {
        TimeOrder::Oldest
    };
    narrow_from(tx, part, end).await
}

/// Like [`narrow`], for a list that begins at the given end of the table.
pub(super) async fn narrow_from(tx: &mut ReadTx<'_>, part: TablePart, end: TimeOrder) -> bool {
    let Some(bound) = row_limit(tx, part) else {
        return false;
    };

    let costly_row_limit = bound / COST_FACTOR;
    let dead_letter_limit = bound / 2;
    let is_newest_first = end == TimeOrder::Newest;
    let query = match part {
        TablePart::Outbox => statement(OUTBOX)
            .param("rows_to_skip", bound)
            .param("newest_first", is_newest_first)
            .param("only_if_failed_over", None::<i32>),
        TablePart::Failed => statement(OUTBOX)
            .param("rows_to_skip", bound)
            .param("newest_first", is_newest_first)
            .param("only_if_failed_over", costly_row_limit),
        TablePart::Scheduled => statement(SCHEDULED).param("rows_to_skip", costly_row_limit),
        TablePart::DeadLetters => filters::bind_empty_filter(DEAD_LETTERS, tx)
            .with_scan_cutoff(None)
            .param("rows_to_skip", dead_letter_limit)
            .param("newest_first", is_newest_first),
    };

    // Prefetching keeps a failure from aborting the transaction.
    tx.prefetch(ERROR_CONTEXT, vec![query.clone()]).await;
    let mut edges: Vec<Uuid> = tx.fetch_ids(ERROR_CONTEXT, query).await.unwrap_or_default();
    let Some(edge) = edges.pop() else {
        return false;
    };

    set_cutoff(tx, part, end, edge);
    let omission = match part {
        TablePart::Outbox | TablePart::Failed => describe_omission(end, bound, "outbox messages"),
        TablePart::Scheduled => {
            format!(
                "outbox streams beyond the first {costly_row_limit} scheduled messages, and \
                 messages that have no stream,"
            )
        }
        TablePart::DeadLetters => describe_omission(end, dead_letter_limit, "dead letters"),
    };
    note_omission(tx, &omission);
    true
}

/// Like [`narrow`], to the newest dead letters that may pass the filter. Returns whether any are
/// omitted.
pub(super) async fn narrow_dead_letters(
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
) -> Result<bool> {
    let Some(bound) = row_limit(tx, TablePart::DeadLetters) else {
        return Ok(false);
    };
    let Some(omission) = stop_after(tx, filter, TimeOrder::Newest, bound / COST_FACTOR).await?
    else {
        return Ok(false);
    };

    note_omission(tx, &omission);
    Ok(true)
}

/// Narrows a list whose filter has to inspect the content of each dead letter.
///
/// Returns a description of the omitted rows instead of noting it, because a page that fills up
/// before the cutoff omits nothing.
pub(super) async fn narrow_search(
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
    end: TimeOrder,
) -> Result<Option<String>> {
    match row_limit(tx, TablePart::DeadLetters) {
        Some(bound) if filter.messages.has_client_side_conditions() => {
            stop_after(tx, filter, end, bound / COST_FACTOR).await
        }
        Some(bound) if filter.messages.has_text_search() => {
            stop_after(tx, filter, end, bound / 2).await
        }
        _ => Ok(None),
    }
}

/// Stops scans after `row_limit` dead letters that meet the cheap conditions of the filter, and
/// describes the omitted ones, if any.
///
/// The expensive conditions are applied only to these. If they counted towards the limit, a search
/// that matches nothing would read everything.
async fn stop_after(
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
    end: TimeOrder,
    row_limit: i32,
) -> Result<Option<String>> {
    tx.bounds.cutoffs.remove(TablePart::DeadLetters.column());
    let cheap_filter = DeadLetterFilter {
        messages: filter.messages.without_text_search(),
        ..filter.clone()
    };

    let query = filters::bind_dead_letter_filter(
        DEAD_LETTERS,
        &cheap_filter,
        &AdmittedRows::ANY,
        FilterContext::from_tx(tx),
    )
    .param("rows_to_skip", row_limit)
    .param("newest_first", end == TimeOrder::Newest);
    let mut edges: Vec<Uuid> = tx.fetch_ids(ERROR_CONTEXT, query).await?;
    let Some(edge) = edges.pop() else {
        return Ok(None);
    };

    set_cutoff(tx, TablePart::DeadLetters, end, edge);
    let noun = if cheap_filter.has_sql_conditions() {
        "dead letters that may match"
    } else {
        "dead letters"
    };
    Ok(Some(describe_omission(end, row_limit, noun)))
}

fn set_cutoff(tx: &mut ReadTx<'_>, part: TablePart, end: TimeOrder, edge: Uuid) {
    let operator = match (part, end) {
        (TablePart::Scheduled, _) => "<=",
        (_, TimeOrder::Oldest) => "<",
        (_, TimeOrder::Newest) => ">",
    };

    let column = part.column();
    let cutoff = ScanCutoff {
        column,
        operator,
        edge,
    };
    tx.bounds.cutoffs.insert(column, cutoff);
}

fn describe_omission(end: TimeOrder, count: i32, noun: &str) -> String {
    let end = if end == TimeOrder::Newest {
        "newest"
    } else {
        "oldest"
    };
    format!("all but the {end} {count} {noun}")
}

/// Notes something that a complete read would have included.
pub(super) fn note_omission(tx: &ReadTx<'_>, omission: &str) {
    tx.bounds
        .note_omission(format!("{omission} in {}", tx.capabilities().service));
}

/// The scan cutoff, if the transaction was narrowed to `part`.
pub(super) fn scan_cutoff(tx: &ReadTx<'_>, part: TablePart) -> Option<ScanCutoff> {
    tx.bounds.cutoffs.get(&part.column()).copied()
}
