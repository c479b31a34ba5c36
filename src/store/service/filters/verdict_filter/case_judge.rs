//! Judges a stream of cases, without repeating the work for errors that differ only in their
//! values.

use super::{CaseRow, JudgedCases, JudgingOptions};
use crate::base::instant::Instant;
use crate::domain::judgement::VerdictProspects;
use crate::domain::signature::{ErrorSignature, ErrorTemplateCache, signature};

/// Judges cases as they are read.
pub(super) struct CaseJudge<'o> {
    options: &'o JudgingOptions<'o>,
    now: Instant,
    cache: ErrorTemplateCache<Option<CaseContext>, CaseFindings>,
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
            self.judged.add_case(row, findings.prospects, options);
        }
        findings.prospects.signature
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
