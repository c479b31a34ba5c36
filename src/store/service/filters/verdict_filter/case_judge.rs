//! Judges a stream of rows, without repeating the work for errors that differ only in their
//! values.

use super::{FailureRow, JudgingOptions};
use crate::base::instant::Instant;
use crate::domain::failure_reason::FailureReason;
use crate::domain::judgement::{FailureCase, VerdictProspects};
use crate::domain::signature::{ErrorTemplateCache, signature};

/// Judges rows as they are read.
pub(super) struct CaseJudge<'o> {
    options: &'o JudgingOptions<'o>,
    now: Instant,
    cache: ErrorTemplateCache<Option<CaseContext>, CaseFindings>,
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
pub(super) struct CaseFindings {
    pub prospects: VerdictProspects,
    pub has_wanted_signature: bool,
}

impl<'o> CaseJudge<'o> {
    pub fn new(options: &'o JudgingOptions<'o>, now: Instant) -> Self {
        Self {
            options,
            now,
            cache: ErrorTemplateCache::default(),
        }
    }

    pub fn judge(&mut self, row: &FailureRow) -> CaseFindings {
        let options = self.options;
        let judge = &options.filter.judge;
        let error = row.error.as_deref().unwrap_or_default();
        let context = options.needs_verdicts().then(|| self.context(row));

        self.cache.get_or_insert_with(error, context, || {
            let prospects = if options.needs_verdicts() {
                judge.prospects(&FailureCase {
                    message_type: row.message_type.as_deref(),
                    reason: row.failure_reason.map(FailureReason::from_i32),
                    attempts: row.attempts,
                    is_dead_lettered: options.is_dead_lettered,
                    ..FailureCase::from_error(row.error.as_deref(), self.now)
                })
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
        })
    }

    fn context(&self, row: &FailureRow) -> CaseContext {
        let error = row.error.as_deref().unwrap_or_default();
        CaseContext {
            failure_reason: row.failure_reason,
            attempts: row.attempts,
            message_type: row.message_type.clone(),
            text_conditions: self.options.filter.judge.evaluate_text_conditions(error),
        }
    }
}
