//! Verdicts in lists. They are worked out a page at a time, and only if a column or a filter needs
//! them.

use crate::domain::dead_letter::DeadLetter;
use crate::domain::filter::MessageFilter;
use crate::domain::judgement::{Judgement, Verdict};
use crate::domain::signature::signature;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::output::format::{Cell, Column, Lookup, WordAt};
use crate::store::service::filters::verdict_filter::{Subject, judge};
use crate::store::{Decoded, ReadTx};

/// The result of judging a work row. The default stands for a row that was not judged.
#[derive(Clone, Debug, Default)]
pub struct Judged {
    /// `None` if nothing has failed.
    pub judgement: Option<Judgement>,
    /// Whether the same error came up so often that it is poison.
    pub repeats: bool,
}

/// Judges work rows, with one result for each in the same order. Nothing is queried unless
/// `needs_verdicts`.
pub async fn judged_rows(
    tx: &mut ReadTx<'_>,
    filter: &MessageFilter,
    needs_verdicts: bool,
    rows: &[&WorkRow],
) -> Result<Vec<Judged>> {
    if !needs_verdicts {
        return Ok(vec![Judged::default(); rows.len()]);
    }

    let mut subjects: Vec<Subject<'_>> = rows.iter().map(|row| Subject::of_row(row, tx)).collect();
    let judgements = judge(tx, &filter.judge, &mut subjects).await?;
    let repeats = subjects
        .iter()
        .map(|subject| filter.judge.repeats(&subject.case));

    Ok(judgements
        .into_iter()
        .zip(repeats)
        .map(|(judgement, repeats)| Judged { judgement, repeats })
        .collect())
}

/// Judges dead letters, with one result for each in the same order. Unreadable ones get `None`.
pub async fn judged_letters(
    tx: &mut ReadTx<'_>,
    filter: &MessageFilter,
    needs_verdicts: bool,
    letters: &[Decoded<DeadLetter>],
) -> Result<Vec<Option<Judgement>>> {
    if !needs_verdicts {
        return Ok(vec![None; letters.len()]);
    }

    let mut subjects: Vec<Subject<'_>> = letters
        .iter()
        .filter_map(Decoded::as_read)
        .map(|letter| Subject::of_letter(letter, tx))
        .collect();
    let mut judgements = judge(tx, &filter.judge, &mut subjects).await?.into_iter();

    Ok(letters
        .iter()
        .map(|letter| letter.as_read().and_then(|_| judgements.next().flatten()))
        .collect())
}

pub fn verdict_cell(judgement: Option<&Judgement>) -> Cell {
    match judgement {
        Some(Judgement {
            verdict: Verdict::Retry,
            attempts_used_up: true,
            ..
        }) => WordAt {
            word: Verdict::Retry.name(),
            shown: "retry (attempts used up)",
            at: None,
        }
        .into(),
        judgement => judgement.map(|judgement| judgement.verdict.name()).into(),
    }
}

pub fn rule_cell(judgement: Option<&Judgement>) -> Cell {
    judgement.map(|judgement| judgement.rule.clone()).into()
}

pub fn attempts_used_up_cell(judgement: Option<&Judgement>) -> Cell {
    judgement.map(|judgement| judgement.attempts_used_up).into()
}

pub fn signature_cell(error: Option<&str>) -> Cell {
    error
        .and_then(signature)
        .map(|signature| signature.to_string())
        .into()
}

pub const VERDICT: Column = Column::new(
    "verdict",
    "recommended action for the error: retry, compensate, quarantine, probe or page; null if \
     nothing has failed",
)
.wide()
.needs(Lookup::Verdict);

/// This is a column of its own because running out of attempts does not change the verdict.
pub const ATTEMPTS_USED_UP: Column = Column::new(
    "attempts_used_up",
    "whether the maximum attempts for a transient error were reached; null if nothing has failed",
)
.wide()
.needs(Lookup::Verdict);

pub const RULE: Column = Column::new("rule", "the rule that determined the verdict")
    .wide()
    .needs(Lookup::Verdict);
