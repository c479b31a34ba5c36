//! Evaluates the parts of a filter that SQL cannot: signatures and verdicts.
//!
//! The rows that pass the rest of the filter are read once and judged here. The ids of those that
//! match are then passed to `passing*.sql`, so lists, counts and changes agree.

mod case_judge;
mod common_stacks;
mod tally;

use std::collections::BTreeMap;

use sqlx::FromRow;
use uuid::Uuid;

use self::common_stacks::CommonStacks;
use self::tally::VerdictTally;
use super::FilterContext;
use crate::base::instant::Instant;
use crate::domain::change::ItemRow;
use crate::domain::filter::{DeadLetterFilter, MessageFilter, WorkFilter};
use crate::domain::judgement::ErrorClass;
use crate::domain::recorded::Recorded;
use crate::domain::signature::ErrorSignature;
use crate::domain::tables::SourceTable;
use crate::error::Result;
use crate::store::postgres::lenient::{DeepJson, LossyText};
use crate::store::postgres::read::ReadTx;
use crate::store::service::filters;
use crate::store::service::fragments::{FILTERED_DEAD_LETTERS, on_work_rows};
use crate::store::service::partial_reads::{self, TablePart};

queries! {
    DEAD_LETTERS = [FILTERED_DEAD_LETTERS, include_str!("dead_letters.sql")],
        needs: ["wh_dead_letters"];

    // Lists the rows of one work table for whizbang to judge. The service parks an occurrence that
    // must run at most once.
    WORK_ROWS = on_work_rows("
        SELECT p.message_id AS id, p.source_table, p.message_id, error_start(p.error) AS error,
               p.failure_reason, p.tries AS attempts,
               coalesce(p.message_type, p.perspective_name) AS message_type,
               CASE WHEN is_parked(p) AND may_be_occurrence(p.metadata)
                    THEN p.metadata END AS occurrence
        FROM passing AS p");
}

/// The rows that pass the conditions on signatures and verdicts, in order. `None` admits every row.
#[derive(Clone, Debug, Default)]
pub struct AdmittedRows(Option<Vec<ItemRow>>);

impl AdmittedRows {
    /// Admits every row. Lists use this, because they judge each page themselves.
    pub(in crate::store) const ANY: Self = Self(None);

    pub(in crate::store) fn has_dead_letter(&self, id: Uuid) -> bool {
        self.has(ItemRow { table: None, id })
    }

    pub(in crate::store) fn has(&self, row: ItemRow) -> bool {
        let rows = self.0.as_ref();
        rows.is_none_or(|rows| rows.binary_search(&row).is_ok())
    }

    /// The parameter of `passing.sql`.
    pub(super) fn dead_letter_ids(&self) -> Option<Vec<Uuid>> {
        Some(self.0.as_ref()?.iter().map(|row| row.id).collect())
    }

    /// The parameter of `passing_work_rows.sql`. An id can be in two tables.
    pub(super) fn work_row_keys(&self) -> Option<Vec<String>> {
        let key = |row: &ItemRow| Some(format!("{} {}", row.table?.wh_name(), row.id));
        Some(self.0.as_ref()?.iter().filter_map(key).collect())
    }

    /// Keeps the first `count` dead letters after an id, so that a page needn't send them all.
    pub(in crate::store) fn page_after(&self, after: Option<Uuid>, count: usize) -> Self {
        Self(self.0.as_ref().map(|rows| {
            let start = rows.partition_point(|row| Some(row.id) <= after);
            rows[start..].iter().take(count).copied().collect()
        }))
    }

    pub(in crate::store) fn last_id(&self) -> Option<Uuid> {
        Some(self.0.as_ref()?.last()?.id)
    }
}

impl FromIterator<ItemRow> for AdmittedRows {
    fn from_iter<I: IntoIterator<Item = ItemRow>>(rows: I) -> Self {
        let mut rows = Vec::from_iter(rows);
        rows.sort_unstable();
        Self(Some(rows))
    }
}

/// Row counts by signature and class.
pub type VerdictCounts = BTreeMap<Option<ErrorSignature>, BTreeMap<ErrorClass, i64>>;

/// How the verdicts of the rows are counted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum VerdictCounting {
    #[default]
    Skip,
    Exact,
}

/// A dead letter or a work row, with the facts that its verdict depends on.
#[derive(FromRow)]
pub(in crate::store) struct FailureRow {
    pub id: Uuid,
    pub source_table: Recorded<SourceTable>,
    message_id: Uuid,
    #[sqlx(try_from = "LossyText")]
    pub error: Option<String>,
    failure_reason: Option<i32>,
    attempts: Option<i32>,
    /// The message type, or the name of the projection.
    #[sqlx(try_from = "LossyText")]
    pub message_type: Option<String>,
    /// The metadata, if the row may be an occurrence of a schedule.
    occurrence: Option<DeepJson>,
}

/// A dead letter, with the facts that its group is described by.
#[derive(FromRow)]
pub(in crate::store) struct DeadLetterFailure {
    #[sqlx(flatten)]
    pub failure: FailureRow,
    /// Identifies the common stack that the server left out of the error.
    stack: Option<i64>,
    pub generation: String,
    pub dead_lettered_at: Instant,
    pub stream_id: Option<Uuid>,
    #[sqlx(try_from = "LossyText")]
    pub fingerprint: Option<String>,
    pub needs_decision: bool,
    pub is_open: bool,
}

/// The filter that rows are judged by, and their kind.
struct JudgingOptions<'f> {
    filter: &'f MessageFilter,
    counting: VerdictCounting,
    /// Whether the rows are dead letters rather than work rows.
    is_dead_lettered: bool,
}

impl JudgingOptions<'_> {
    fn needs_verdicts(&self) -> bool {
        self.counting == VerdictCounting::Exact || !self.filter.classes.is_empty()
    }
}

/// Judges the dead letters that pass the rest of the filter, and counts their verdicts.
///
/// `on_letter` gets each one that was read, with its signature.
pub(in crate::store) async fn judge_dead_letters(
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
    counting: VerdictCounting,
    mut on_letter: impl FnMut(DeadLetterFailure, Option<ErrorSignature>),
) -> Result<(AdmittedRows, VerdictCounts)> {
    let options = JudgingOptions {
        filter: &filter.messages,
        counting,
        is_dead_lettered: true,
    };

    let stacks = CommonStacks::fetch(tx).await?;
    let context = FilterContext::from_tx(tx);
    let query = filters::bind_dead_letter_filter(DEAD_LETTERS, filter, &AdmittedRows::ANY, context)
        .param("common_stacks", stacks.hashes())
        .param("needs_verdicts", options.needs_verdicts());

    let mut tally = VerdictTally::new(&options, tx.now());
    tx.for_each_row("read the errors", query, |mut letter: DeadLetterFailure| {
        let error = letter.failure.error.take();
        letter.failure.error = error.map(|text| stacks.restore(text, letter.stack));

        let signature = tally.add(&letter.failure);
        on_letter(letter, signature);
    })
    .await?;

    tally.finish(tx).await
}

/// Finds the dead letters that pass the conditions on signatures and verdicts.
pub(in crate::store) async fn admitted_dead_letters(
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
) -> Result<AdmittedRows> {
    super::require_evaluable(tx, filter)?;
    if !filter.messages.has_client_side_conditions() {
        return Ok(AdmittedRows::ANY);
    }

    let (admitted, _) = judge_dead_letters(tx, filter, VerdictCounting::Skip, |_, _| {}).await?;
    Ok(admitted)
}

/// Finds the work rows that pass the conditions on signatures and verdicts.
pub(in crate::store) async fn admitted_work_rows(
    tx: &mut ReadTx<'_>,
    filter: &WorkFilter,
) -> Result<AdmittedRows> {
    if !filter.messages.has_client_side_conditions() {
        return Ok(AdmittedRows::ANY);
    }

    admitted_among(tx, filter, &AdmittedRows::ANY).await
}

/// Like [`admitted_work_rows`], but judges only the `candidates`.
pub(in crate::store) async fn admitted_among(
    tx: &mut ReadTx<'_>,
    filter: &WorkFilter,
    candidates: &AdmittedRows,
) -> Result<AdmittedRows> {
    let (admitted, _) = judge_candidates(tx, filter, candidates, VerdictCounting::Skip).await?;
    Ok(admitted)
}

/// Like [`judge_dead_letters`], for work rows.
pub(in crate::store) async fn judge_work_rows(
    tx: &mut ReadTx<'_>,
    filter: &WorkFilter,
    counting: VerdictCounting,
) -> Result<(AdmittedRows, VerdictCounts)> {
    judge_candidates(tx, filter, &AdmittedRows::ANY, counting).await
}

async fn judge_candidates(
    tx: &mut ReadTx<'_>,
    filter: &WorkFilter,
    candidates: &AdmittedRows,
    counting: VerdictCounting,
) -> Result<(AdmittedRows, VerdictCounts)> {
    let options = JudgingOptions {
        filter: &filter.messages,
        counting,
        is_dead_lettered: false,
    };

    let now = tx.now();
    let cutoff = partial_reads::scan_cutoff(tx, TablePart::Outbox);
    let query = filters::bind_work_filter_with_cutoff(WORK_ROWS, filter, candidates, now, cutoff);

    let mut tally = VerdictTally::new(&options, now);
    tx.for_each_row("read the errors", query, |row: FailureRow| {
        tally.add(&row);
    })
    .await?;

    tally.finish(tx).await
}
