//! Breaks the failed messages that a check counts down by their causes.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use sqlx::FromRow;

use crate::base::instant::Instant;
use crate::base::time_bound::TimeBound;
use crate::domain::cause::{CountsByValue, FailedMessages, FailureCause};
use crate::domain::failure_reason::FailureReason;
use crate::domain::filter::{AttemptBounds, DeadLetterFilter, MessageFilter, WorkFilter};
use crate::domain::judgement::{FailureCase, Judge};
use crate::domain::signature::{ErrorGroupKey, ErrorTemplateCache, signature};
use crate::error::Result;
use crate::store::postgres::lenient::LossyText;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::Statement;
use crate::store::service::filters::verdict_filter::AdmittedCases;
use crate::store::service::filters::{self, FilterContext};
use crate::store::service::fragments::{FILTERED_DEAD_LETTERS, SCOPED, on_work_rows};

queries! {
    DEAD_LETTER_CAUSES = [FILTERED_DEAD_LETTERS, SCOPED, include_str!("causes/dead_letters.sql")],
        needs: ["wh_dead_letters"];
    WORK_ROW_CAUSES = on_work_rows(include_str!("causes/work_rows.sql"));
}

/// How much to find out about each cause.
#[derive(Clone, Copy)]
pub enum CauseDetail<'j> {
    /// Enough to recognize the cause again.
    Counts,
    /// The tenants and verdicts too, which takes longer.
    Full(&'j Judge),
}

#[derive(FromRow)]
struct CauseRow {
    #[sqlx(try_from = "LossyText")]
    error: Option<String>,
    failure_reason: Option<i32>,
    attempts: Option<i32>,
    #[sqlx(try_from = "LossyText")]
    message_type: Option<String>,
    #[sqlx(try_from = "LossyText")]
    tenant: Option<String>,
    count: i64,
    oldest: Instant,
}

/// Lists the causes of `messages`, the most frequent first.
pub async fn find(
    tx: &mut ReadTx<'_>,
    messages: FailedMessages,
    detail: CauseDetail<'_>,
) -> Result<Vec<FailureCause>> {
    let now = tx.now();
    let query = bind_filter(tx, messages).bind(matches!(detail, CauseDetail::Full(_)));

    let mut causes = BTreeMap::new();
    let mut signatures = ErrorTemplateCache::default();
    let mut verdicts = ErrorTemplateCache::default();
    tx.for_each_row("find the causes", query, |row: CauseRow| {
        let error = row.error.as_deref().unwrap_or_default();
        let key = ErrorGroupKey(signatures.get_or_insert_with(error, (), || signature(error)));
        let cause = causes.entry(key).or_insert_with(|| row.new_cause(key));

        if let CauseDetail::Full(judge) = detail {
            let context = (
                (row.failure_reason, row.attempts, row.message_type.clone()),
                judge.evaluate_text_conditions(error),
            );
            let verdict = verdicts.get_or_insert_with(error, context, || {
                let judgement = judge.judge(&row.case(messages, now));
                judgement.map(|judgement| judgement.verdict)
            });
            cause.verdicts.add(verdict, row.count);
        }

        cause.count += row.count;
        cause.oldest = cause.oldest.min(row.oldest);
        cause.message_types.add(row.message_type, row.count);
        cause.tenants.add(row.tenant, row.count);
    })
    .await?;

    let mut causes: Vec<FailureCause> = causes.into_values().collect();
    causes.sort_by_key(|cause| Reverse(cause.count));
    Ok(causes)
}

fn bind_filter(tx: &ReadTx<'_>, messages: FailedMessages) -> Statement {
    let any = &AdmittedCases::ANY;
    match messages {
        FailedMessages::DeadLetters { status, within } => {
            let since = within.map(|within| tx.now().saturating_sub(within));
            let filter = DeadLetterFilter {
                messages: MessageFilter {
                    newer_than: since.map(TimeBound::from_instant),
                    ..MessageFilter::default()
                },
                statuses: vec![status],
                ..DeadLetterFilter::default()
            };
            let context = FilterContext::from_tx(tx);
            filters::bind_dead_letter_filter(DEAD_LETTER_CAUSES, &filter, any, context)
        }
        FailedMessages::PoisonCandidates { min_attempts } => {
            let filter = WorkFilter {
                messages: MessageFilter {
                    attempts: AttemptBounds {
                        min: Some(min_attempts),
                        max: None,
                    },
                    ..MessageFilter::default()
                },
                ..WorkFilter::default()
            };
            filters::bind_work_filter(WORK_ROW_CAUSES, &filter, any, tx.now())
        }
    }
}

impl CauseRow {
    /// Creates the cause that this row belongs to, without counting the row.
    fn new_cause(&self, key: ErrorGroupKey) -> FailureCause {
        FailureCause {
            key,
            count: 0,
            oldest: self.oldest,
            example: self.error.clone(),
            message_types: CountsByValue::default(),
            tenants: CountsByValue::default(),
            verdicts: CountsByValue::default(),
        }
    }

    fn case(&self, messages: FailedMessages, now: Instant) -> FailureCase<'_> {
        FailureCase {
            message_type: self.message_type.as_deref(),
            reason: self.failure_reason.map(FailureReason::from_i32),
            attempts: self.attempts,
            is_dead_lettered: matches!(messages, FailedMessages::DeadLetters { .. }),
            ..FailureCase::from_error(self.error.as_deref(), now)
        }
    }
}
