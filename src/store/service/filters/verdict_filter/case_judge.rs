//! Judges a stream of cases, without repeating the work for errors that differ only in their
//! values.

use std::collections::BTreeSet;

use super::{CaseRow, JudgedCases, JudgingOptions, VerdictCounting};
use crate::base::instant::Instant;
use crate::domain::judgement::{Verdict, VerdictProspects};
use crate::domain::signature::{ErrorSignature, ErrorTemplateCache, signature};

/// The bounds on the number of cases that [`VerdictCounting::Sample`] judges.
const MIN_SAMPLE_SIZE: usize = 500;
const MAX_SAMPLE_SIZE: usize = 5_000;

/// Judges cases as they are read.
pub(super) struct CaseJudge<'o> {
    options: &'o JudgingOptions<'o>,
    now: Instant,
    cache: ErrorTemplateCache<Option<CaseContext>, CaseFindings>,
    /// The signatures of the sampled cases, with their contexts.
    sampled: BTreeSet<(Option<ErrorSignature>, CaseContext)>,
    sample_size: usize,
    pub judged: JudgedCases,
}

/// What a verdict depends on apart from the template of the error.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct CaseContext {
    failure_reason: Option<i32>,
    attempts: Option<i32>,
    message_type: Option<String>,
    text_conditions: Vec<[bool; 2]>,
}

#[derive(Clone, Copy)]
struct CaseFindings {
    prospects: VerdictProspects,
    has_wanted_signature: bool,
}

impl<'o> CaseJudge<'o> {
    pub fn new(options: &'o JudgingOptions<'o>, now: Instant) -> Self {
        Self {
            options,
            now,
            cache: ErrorTemplateCache::default(),
            sampled: BTreeSet::new(),
            sample_size: 0,
            judged: JudgedCases::default(),
        }
    }

    /// Judges a case, and returns its signature.
    pub fn add(&mut self, row: &CaseRow) -> Option<ErrorSignature> {
        let options = self.options;
        let judge = &options.filter.judge;
        let error = row.error.as_deref().unwrap_or_default();
        let context = options.needs_verdicts().then(|| self.context(row));

        let findings = self.cache.get_or_insert_with(error, context, || {
            let prospects = if options.needs_verdicts() {
                judge.prospects(&row.case(options.is_dead_lettered, self.now))
            } else {
                VerdictProspects {
                    signature: signature(error),
                    ..VerdictProspects::default()
                }
            };
            CaseFindings {
                prospects,
                has_wanted_signature: options.filter.admits_error(Some(error)),
            }
        });

        if findings.has_wanted_signature {
            let mut prospects = findings.prospects;
            if options.counting == VerdictCounting::Sample && !options.needs_verdicts() {
                prospects.verdict = self.judge_if_sampled(row, prospects.signature);
                prospects.if_at_most_once = prospects.verdict;
            }
            self.judged.add_case(row, prospects, options);
        }
        findings.prospects.signature
    }

    /// Judges the first cases, and after that only the first of each signature and context.
    fn judge_if_sampled(
        &mut self,
        row: &CaseRow,
        signature: Option<ErrorSignature>,
    ) -> Option<Verdict> {
        if self.sample_size == MAX_SAMPLE_SIZE {
            return None;
        }

        let is_first = self.sampled.insert((signature, self.context(row)));
        if !is_first && self.sample_size >= MIN_SAMPLE_SIZE {
            return None;
        }

        self.sample_size += 1;
        let case = row.case(self.options.is_dead_lettered, self.now);
        Some(self.options.filter.judge.judge(&case)?.verdict)
    }

    fn context(&self, row: &CaseRow) -> CaseContext {
        let error = row.error.as_deref().unwrap_or_default();
        CaseContext {
            failure_reason: row.failure_reason,
            attempts: row.attempts,
            message_type: row.message_type.clone(),
            text_conditions: self.options.filter.judge.evaluate_text_conditions(error),
        }
    }
}
