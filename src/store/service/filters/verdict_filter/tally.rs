//! Counts the verdicts of rows as they are read, and collects the rows that pass the filter.

use uuid::Uuid;

use super::case_judge::CaseJudge;
use super::{AdmittedRows, FailureRow, JudgingOptions, VerdictCounts};
use crate::base::instant::Instant;
use crate::domain::change::ItemRow;
use crate::domain::judgement::ErrorClass;
use crate::domain::message::at_most_once_schedule;
use crate::domain::recorded::Recorded;
use crate::domain::signature::ErrorSignature;
use crate::domain::tables::SourceTable;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::service::filters::row_verdicts::fetch_past_failures;

/// How many messages to look up per query for earlier failures.
const BATCH_SIZE: usize = 2_000;

pub(super) struct VerdictTally<'o> {
    options: &'o JudgingOptions<'o>,
    judge: CaseJudge<'o>,
    admitted: Vec<ItemRow>,
    counts: VerdictCounts,
    awaiting_history: Vec<PossibleRepeat>,
}

#[derive(Clone, Copy)]
struct RowVerdict {
    row: ItemRow,
    signature: Option<ErrorSignature>,
    class: Option<ErrorClass>,
}

/// A row whose verdict differs if its message has failed with the same error often enough before.
struct PossibleRepeat {
    verdict: RowVerdict,
    source_table: Recorded<SourceTable>,
    message_id: Uuid,
    /// How many earlier tries change the verdict.
    decisive_tries: i64,
    class_if_repeated: Option<ErrorClass>,
}

impl<'o> VerdictTally<'o> {
    pub fn new(options: &'o JudgingOptions<'o>, now: Instant) -> Self {
        Self {
            options,
            judge: CaseJudge::new(options, now),
            admitted: Vec::new(),
            counts: VerdictCounts::new(),
            awaiting_history: Vec::new(),
        }
    }

    /// Judges a row, and returns its signature.
    pub fn add(&mut self, failure: &FailureRow) -> Option<ErrorSignature> {
        let findings = self.judge.judge(failure);
        let prospects = findings.prospects;
        if !findings.has_wanted_signature {
            return prospects.signature;
        }

        let mut verdict = RowVerdict {
            row: self.identify(failure),
            signature: prospects.signature,
            class: prospects.class,
        };
        if prospects.if_at_most_once != prospects.class && runs_once(failure) {
            verdict.class = prospects.if_at_most_once;
            self.count(verdict);
        } else if let Some((decisive_tries, class_if_repeated)) = prospects.if_repeated
            && class_if_repeated != prospects.class
        {
            self.awaiting_history.push(PossibleRepeat {
                verdict,
                source_table: failure.source_table.clone(),
                message_id: failure.message_id,
                decisive_tries,
                class_if_repeated,
            });
        } else {
            self.count(verdict);
        }
        prospects.signature
    }

    /// Judges the rows whose verdicts depend on earlier failures, and returns the result.
    pub async fn finish(mut self, tx: &mut ReadTx<'_>) -> Result<(AdmittedRows, VerdictCounts)> {
        for batch in std::mem::take(&mut self.awaiting_history).chunks(BATCH_SIZE) {
            let messages: Vec<Uuid> = batch.iter().map(|repeat| repeat.message_id).collect();
            let past_failures = fetch_past_failures(tx, &messages).await?;

            for repeat in batch {
                let mut verdict = repeat.verdict;
                let earlier_tries = past_failures.earlier_tries(
                    &repeat.source_table,
                    repeat.message_id,
                    self.options.is_dead_lettered.then_some(verdict.row.id),
                    verdict.signature,
                );
                if earlier_tries >= repeat.decisive_tries {
                    verdict.class = repeat.class_if_repeated;
                }
                self.count(verdict);
            }
        }

        self.admitted.sort_unstable();
        let is_filtered = self.options.filter.has_client_side_conditions();
        let admitted = AdmittedRows(is_filtered.then_some(self.admitted));
        Ok((admitted, self.counts))
    }

    fn identify(&self, failure: &FailureRow) -> ItemRow {
        let table = if self.options.is_dead_lettered {
            None
        } else {
            failure.source_table.work_table()
        };
        ItemRow {
            table,
            id: failure.id,
        }
    }

    fn count(&mut self, verdict: RowVerdict) {
        if let Some(class) = verdict.class {
            let counts = self.counts.entry(verdict.signature).or_default();
            *counts.entry(class).or_default() += 1;
        }

        let filter = self.options.filter;
        if filter.has_client_side_conditions() && filter.classes.admits(verdict.class) {
            self.admitted.push(verdict.row);
        }
    }
}

fn runs_once(failure: &FailureRow) -> bool {
    let metadata = failure.occurrence.as_ref();
    metadata.is_some_and(|metadata| at_most_once_schedule(&metadata.0).is_some())
}
