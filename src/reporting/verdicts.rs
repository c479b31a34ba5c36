//! Computes the verdicts for a list, a page at a time and only if a column or a filter needs them.

use crate::domain::dead_letter::DeadLetter;
use crate::domain::filter::MessageFilter;
use crate::domain::judgement::{Judgement, Verdict};
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::output::format::{Cell, Column, ColumnLookup, TimedStatus};
use crate::store::service::filters::row_verdicts::{JudgedRow, judge};
use crate::store::{DecodedRow, ReadTx};

/// The result of judging a work row. The default stands for a row that was not judged.
#[derive(Clone, Debug, Default)]
pub struct RowJudgement {
    /// The judgement, or `None` if the row has not failed.
    pub judgement: Option<Judgement>,
    /// Whether the same error occurred so often that the row counts as poison.
    pub is_repeating: bool,
}

/// Judges work rows, with one result for each in the same order. Nothing is queried unless
/// `needs_verdicts`.
pub async fn judge_rows(
    tx: &mut ReadTx<'_>,
    filter: &MessageFilter,
    needs_verdicts: bool,
    rows: &[&WorkRow],
) -> Result<Vec<RowJudgement>> {
    if !needs_verdicts {
        return Ok(vec![RowJudgement::default(); rows.len()]);
    }

    let mut subjects: Vec<JudgedRow<'_>> = rows
        .iter()
        .map(|row| JudgedRow::from_work_row(row, tx))
        .collect();
    let judgements = judge(tx, &filter.judge, &mut subjects).await?;
    let repeats = subjects
        .iter()
        .map(|subject| filter.judge.has_reached_repeat_limit(&subject.case));

    Ok(judgements
        .into_iter()
        .zip(repeats)
        .map(|(judgement, repeats)| RowJudgement {
            judgement,
            is_repeating: repeats,
        })
        .collect())
}

/// Judges dead letters, with one result for each in the same order. Unreadable ones get `None`.
pub async fn judge_dead_letters(
    tx: &mut ReadTx<'_>,
    filter: &MessageFilter,
    needs_verdicts: bool,
    dead_letters: &[DecodedRow<DeadLetter>],
) -> Result<Vec<Option<Judgement>>> {
    if !needs_verdicts {
        return Ok(vec![None; dead_letters.len()]);
    }

    let mut subjects: Vec<JudgedRow<'_>> = dead_letters
        .iter()
        .filter_map(DecodedRow::as_read)
        .map(|dead_letter| JudgedRow::from_dead_letter(dead_letter, tx))
        .collect();
    let mut judgements = judge(tx, &filter.judge, &mut subjects).await?.into_iter();

    Ok(dead_letters
        .iter()
        .map(|dead_letter| {
            dead_letter
                .as_read()
                .and_then(|_| judgements.next().flatten())
        })
        .collect())
}

pub fn verdict_cell(judgement: Option<&Judgement>) -> Cell {
    match judgement {
        Some(Judgement {
            verdict: Verdict::Retry,
            attempts_used_up: true,
            ..
        }) => TimedStatus {
            word: Verdict::Retry.name(),
            label: "retry (attempts used up)",
            at: None,
        }
        .into(),
        judgement => judgement.map(|judgement| judgement.verdict.name()).into(),
    }
}

pub fn cause_cell(judgement: Option<&Judgement>) -> Cell {
    judgement.map(|judgement| judgement.cause.name()).into()
}

pub fn rule_cell(judgement: Option<&Judgement>) -> Cell {
    judgement.map(|judgement| judgement.rule.clone()).into()
}

pub fn attempts_used_up_cell(judgement: Option<&Judgement>) -> Cell {
    judgement.map(|judgement| judgement.attempts_used_up).into()
}

pub const VERDICT: Column = Column::new(
    "verdict",
    "recommended action for the error: retry, compensate, quarantine, probe or page; null if \
     nothing has failed",
)
.wide_only()
.requires_lookup(ColumnLookup::Verdict);

pub const CAUSE: Column = Column::new(
    "cause",
    "what the error shows: transient, needs-a-fix, rejected, check-first or unknown; null if \
     nothing has failed",
)
.wide_only()
.requires_lookup(ColumnLookup::Verdict);

/// [`CAUSE`] for the diagnosis of a stream, whose `cause` is why a row waits.
pub const ERROR_CAUSE: Column = CAUSE.showing("error_cause");

/// This is a column of its own because running out of attempts does not change the verdict.
pub const ATTEMPTS_USED_UP: Column = Column::new(
    "attempts_used_up",
    "whether the maximum attempts for a transient error were reached; null if nothing has failed",
)
.wide_only()
.requires_lookup(ColumnLookup::Verdict);

pub const RULE: Column = Column::new("rule", "the rule that determined the verdict")
    .wide_only()
    .requires_lookup(ColumnLookup::Verdict);
