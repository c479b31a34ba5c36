//! Breaks the failed messages that a check counts down by their causes.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use sqlx::FromRow;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::base::time_bound::TimeBound;
use crate::domain::cause::{CountsByValue, FailedMessages, FailureCause};
use crate::domain::filter::{DeadLetterFilter, MessageFilter, WorkFilter};
use crate::domain::judgement::Judge;
use crate::domain::signature::{ErrorGroupKey, SignatureCache};
use crate::error::Result;
use crate::store::postgres::lenient::LossyText;
use crate::store::postgres::read::ReadTx;
use crate::store::service::filters::verdict_filter::{
    self, AdmittedRows, VerdictCounting, VerdictCounts,
};
use crate::store::service::filters::{self, FilterContext};
use crate::store::service::fragments::{FILTERED_DEAD_LETTERS, SCOPED, on_work_rows};

queries! {
    DEAD_LETTER_CAUSES = [FILTERED_DEAD_LETTERS, SCOPED, include_str!("causes/dead_letters.sql")],
        needs: ["wh_dead_letters"];
    WORK_ROW_CAUSES = on_work_rows(include_str!("causes/work_rows.sql"));
    RETRIED_ROW = on_work_rows("SELECT true FROM passing AS p WHERE NOT has_long_wait(p) LIMIT 1");
}

/// How much to find out about each cause.
#[derive(Clone, Copy)]
pub enum CauseDetail<'j> {
    /// Enough to recognize the cause again.
    Counts,
    /// The tenants and verdicts too, which takes longer.
    Full(&'j Arc<Judge>),
}

#[derive(FromRow)]
struct CauseRow {
    #[sqlx(try_from = "LossyText")]
    error: Option<String>,
    #[sqlx(try_from = "LossyText")]
    message_type: Option<String>,
    #[sqlx(try_from = "LossyText")]
    tenant: Option<String>,
    count: i64,
    oldest: Instant,
    newest: Instant,
    example_letter: Option<Uuid>,
}

/// Lists the causes of `messages`, the most frequent first.
pub async fn find(
    tx: &mut ReadTx<'_>,
    messages: FailedMessages,
    detail: CauseDetail<'_>,
) -> Result<Vec<FailureCause>> {
    let query = match CauseFilter::new(messages, Arc::default(), tx.now()) {
        CauseFilter::DeadLetters(filter) => filters::bind_dead_letter_filter(
            DEAD_LETTER_CAUSES,
            &filter,
            &AdmittedRows::ANY,
            FilterContext::from_tx(tx),
        ),
        CauseFilter::WorkRows(filter) => {
            filters::bind_work_filter(WORK_ROW_CAUSES, &filter, &AdmittedRows::ANY, tx.now())
        }
    };
    let with_tenants = matches!(detail, CauseDetail::Full(_));

    let mut causes = BTreeMap::new();
    let mut signatures = SignatureCache::default();
    tx.for_each_row(
        "find the causes",
        query.param("by_tenant", with_tenants),
        |row: CauseRow| {
            let key = ErrorGroupKey(signatures.get(row.error.as_deref()));
            let cause = causes.entry(key).or_insert_with(|| row.new_cause(key));

            cause.count += row.count;
            cause.oldest = cause.oldest.min(row.oldest);
            cause.newest = cause.newest.max(row.newest);
            cause.example_letters.extend(row.example_letter);
            cause.message_types.add(row.message_type, row.count);
            cause.tenants.add(row.tenant, row.count);
        },
    )
    .await?;

    let mut causes: Vec<FailureCause> = causes.into_values().collect();
    causes.sort_by_key(|cause| Reverse(cause.count));

    if let CauseDetail::Full(judge) = detail {
        let mut verdicts = count_verdicts(tx, messages, judge).await?;
        for cause in &mut causes {
            for (class, count) in verdicts.remove(&cause.key.0).unwrap_or_default() {
                cause.classes.add(Some(class), count);
            }
        }
    }
    Ok(causes)
}

/// Whether the service is retrying a message that has failed at least `min_attempts` times.
pub async fn has_retried_row(tx: &mut ReadTx<'_>, min_attempts: i32) -> Result<bool> {
    let mut filter = WorkFilter {
        failed_only: true,
        ..WorkFilter::default()
    };
    filter.messages.attempts.min = Some(min_attempts);

    let query = filters::bind_work_filter(RETRIED_ROW, &filter, &AdmittedRows::ANY, tx.now());
    let rows: Vec<(bool,)> = tx.fetch_all("look for retried messages", query).await?;
    Ok(!rows.is_empty())
}

async fn count_verdicts(
    tx: &mut ReadTx<'_>,
    messages: FailedMessages,
    judge: &Arc<Judge>,
) -> Result<VerdictCounts> {
    let counting = VerdictCounting::Exact;
    let (_, verdicts) = match CauseFilter::new(messages, Arc::clone(judge), tx.now()) {
        CauseFilter::DeadLetters(filter) => {
            verdict_filter::judge_dead_letters(tx, &filter, counting, |_, _| {}).await?
        }
        CauseFilter::WorkRows(filter) => {
            verdict_filter::judge_work_rows(tx, &filter, counting).await?
        }
    };
    Ok(verdicts)
}

/// The filter that selects some [`FailedMessages`].
enum CauseFilter {
    DeadLetters(DeadLetterFilter),
    WorkRows(WorkFilter),
}

impl CauseFilter {
    fn new(failed: FailedMessages, judge: Arc<Judge>, now: Instant) -> Self {
        let mut messages = MessageFilter {
            judge,
            ..MessageFilter::default()
        };

        match failed {
            FailedMessages::DeadLetters { status, within } => {
                let since = within.map(|within| now.saturating_sub(within));
                messages.newer_than = since.map(TimeBound::from_instant);
                Self::DeadLetters(DeadLetterFilter {
                    messages,
                    statuses: vec![status],
                    ..DeadLetterFilter::default()
                })
            }
            FailedMessages::PoisonCandidates(threshold) => Self::WorkRows(WorkFilter {
                messages,
                poison_threshold: Some(threshold),
                ..WorkFilter::default()
            }),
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
            newest: self.newest,
            example: self.error.clone(),
            example_letters: Vec::new(),
            message_types: CountsByValue::default(),
            tenants: CountsByValue::default(),
            classes: CountsByValue::default(),
        }
    }
}
