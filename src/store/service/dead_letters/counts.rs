//! Counts dead letters by a chosen attribute.

use sqlx::FromRow;

use crate::base::instant::Instant;
use crate::domain::dead_letter_status::{DeadLetterStatus, DeadLetterTotals};
use crate::domain::filter::DeadLetterFilter;
use crate::domain::histogram::age_bounds;
use crate::error::Result;
use crate::store::postgres::lenient::LossyText;
use crate::store::postgres::read::ReadTx;
use crate::store::service::filters::{self, FilterContext, verdict_filter};
use crate::store::service::fragments::FILTERED_DEAD_LETTERS;
use crate::store::service::partial_reads;

queries! {
    HISTOGRAM = [FILTERED_DEAD_LETTERS, include_str!("counts/histogram.sql")],
        needs: ["wh_dead_letters"];
    STATUSES = [FILTERED_DEAD_LETTERS, "
        SELECT status_of(d) AS status, count(*) AS count, count(overdue_since(d)) AS overdue
        FROM passing AS d GROUP BY 1"],
        needs: ["wh_dead_letters"];
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum DeadLetterCountBy {
    /// failure_reason, as its number.
    Reason,
    /// The message's type, without its assembly's version.
    Type,
    Status,
    /// The build of the service.
    Generation,
    /// The age bucket, as numbered by `width_bucket`.
    Age,
    Stream,
    /// The error text alone.
    Error,
}

/// Dead letters with the same key and, if requested, the same error text.
#[derive(Clone, Debug, FromRow)]
pub struct DeadLetterCount {
    #[sqlx(try_from = "LossyText")]
    pub key: Option<String>,
    /// The start of the error text.
    #[sqlx(try_from = "LossyText")]
    pub error: Option<String>,
    pub count: i64,
    /// How many need a decision: they are undecided, and the service will not recover them.
    pub needs_decision: i64,
    pub oldest: Option<Instant>,
    pub newest: Option<Instant>,
    /// The number of groups, including those beyond the limit.
    pub groups: i64,
    /// The number of dead letters in all groups.
    pub total: i64,
}

/// Counts the matching dead letters, streaming groups to `on_group` so that memory does not grow
/// with the number of error texts.
///
/// `limit` keeps the largest groups. Counting by error yields one group per error text and ignores
/// the limit.
pub async fn count(
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
    by: DeadLetterCountBy,
    limit: Option<i64>,
    on_group: impl FnMut(DeadLetterCount),
) -> Result<()> {
    partial_reads::narrow_dead_letters(tx, filter).await?;
    let admitted = verdict_filter::admitted_dead_letters(tx, filter).await?;

    let by_error = by == DeadLetterCountBy::Error;
    let limit = if by_error { None } else { limit };
    let query =
        filters::bind_dead_letter_filter(HISTOGRAM, filter, &admitted, FilterContext::from_tx(tx))
            .param("group_by", <&'static str>::from(by))
            .param("age_bounds", age_bounds(tx.now()))
            .param("by_error", by_error)
            .param("max_groups", limit);
    tx.for_each_row("count the dead letters", query, on_group)
        .await
}

#[derive(FromRow)]
struct StatusCount {
    #[sqlx(try_from = "String")]
    status: DeadLetterStatus,
    count: i64,
    overdue: i64,
}

/// Counts the matching dead letters with each status. This reads the whole table.
pub async fn count_statuses(
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
) -> Result<DeadLetterTotals> {
    let admitted = verdict_filter::admitted_dead_letters(tx, filter).await?;

    let query =
        filters::bind_dead_letter_filter(STATUSES, filter, &admitted, FilterContext::from_tx(tx));
    let counts: Vec<StatusCount> = tx.fetch_all("count the dead letters", query).await?;

    let mut totals = DeadLetterTotals::default();
    for StatusCount {
        status,
        count,
        overdue,
    } in counts
    {
        totals.add_many(status, count.unsigned_abs());
        totals.overdue += overdue.unsigned_abs();
    }
    Ok(totals)
}
