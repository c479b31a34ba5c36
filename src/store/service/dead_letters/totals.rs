//! Dead letter totals from a single scan: by status, reason and time, and how many need an
//! operator.

use std::collections::BTreeMap;
use std::time::Duration;

use sqlx::postgres::PgRow;
use sqlx::postgres::types::PgInterval;
use sqlx::{FromRow, Row};

use crate::base::instant::Instant;
use crate::domain::dead_letter_status::{DeadLetterStatus, DeadLetterTotals};
use crate::domain::failure_reason::FailureReason;
use crate::domain::recorded::Recorded;
use crate::domain::release::Rules;
use crate::domain::status::RecoveryStatus;
use crate::domain::tables::SourceTable;
use crate::error::Result;
use crate::store::postgres::read::{ReadTx, read};
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::partial_reads::{self, TablePart};

queries! {
    TOTALS = [include_str!("totals/totals.sql")], needs: ["wh_dead_letters"];
}

/// How many hours the hourly counts cover.
pub const HOURS: usize = 24;

/// Dead letters that share all attributes by which they are counted.
#[derive(Clone, Debug)]
struct TotalsBucket {
    status: DeadLetterStatus,
    is_held_indefinitely: bool,
    could_run_again: bool,
    recovery_status: RecoveryStatus,
    reason: FailureReason,
    source_table: Recorded<SourceTable>,
    hours_ago: Option<usize>,
    count: i64,
    /// How many of them have been due for a retry for more than two hours.
    overdue: i64,
    /// How many of them were given up in the last day without a disposition.
    unexplained: i64,
    /// Whether any of them is pending, and has failed in a receptor.
    has_begun_receptors: bool,
    oldest: Instant,
    newest: Instant,
}

impl TotalsBucket {
    fn has_weak_hold(&self) -> bool {
        self.status == DeadLetterStatus::OnHold && !self.is_held_indefinitely
    }

    fn will_be_retried(&self) -> bool {
        self.status == DeadLetterStatus::WillBeRetried
    }
}

#[derive(Clone, Copy, Debug)]
pub struct StatusCount {
    pub status: DeadLetterStatus,
    pub count: i64,
    pub oldest: Instant,
    pub newest: Instant,
}

#[derive(Clone, Debug)]
pub struct DeadLetterVitals {
    buckets: Vec<TotalsBucket>,
    rules: Rules,
}

/// Counts the dead letters, optionally only those that were dead-lettered `within` a recent period.
/// Set `by_hour` to use [`DeadLetterVitals::by_hour`].
pub async fn count(
    tx: &mut ReadTx<'_>,
    within: Option<Duration>,
    by_hour: bool,
) -> Result<DeadLetterVitals> {
    const ERROR_CONTEXT: &str = "count the dead letters";

    let [rows] = tx
        .batch(ERROR_CONTEXT, [count_query(tx, within, by_hour)])
        .await?;

    Ok(DeadLetterVitals {
        buckets: read(ERROR_CONTEXT, &rows)?,
        rules: tx.rules(),
    })
}

/// The query behind [`count`], for batching.
pub fn count_query(tx: &ReadTx<'_>, within: Option<Duration>, by_hour: bool) -> Statement {
    let within = within.map(|within| PgInterval {
        microseconds: i64::try_from(within.as_micros()).unwrap_or(i64::MAX),
        ..PgInterval::default()
    });

    // This is faster without sorting, but `in_index_order` would also apply to the other checks'
    // queries, and make one of them read the whole audit log.
    statement(TOTALS)
        .param("within", within)
        .param("by_hour", by_hour)
        .with_scan_cutoff(partial_reads::scan_cutoff(tx, TablePart::DeadLetters))
}

impl DeadLetterVitals {
    pub fn by_status(&self) -> Vec<StatusCount> {
        let mut counts: BTreeMap<DeadLetterStatus, StatusCount> = BTreeMap::new();
        for bucket in &self.buckets {
            let total = counts.entry(bucket.status).or_insert(StatusCount {
                status: bucket.status,
                count: 0,
                oldest: bucket.oldest,
                newest: bucket.newest,
            });
            total.count += bucket.count;
            total.oldest = total.oldest.min(bucket.oldest);
            total.newest = total.newest.max(bucket.newest);
        }

        counts.into_values().collect()
    }

    pub fn count_with_recovery_status(&self, status: RecoveryStatus) -> i64 {
        self.sum(|bucket| bucket.recovery_status == status)
    }

    /// Counts by failure reason, largest first. Excludes the closed dead letters.
    pub fn unrecovered_by_reason(&self) -> Vec<(FailureReason, i64)> {
        let mut counts: BTreeMap<FailureReason, i64> = BTreeMap::new();
        for bucket in &self.buckets {
            if !bucket.status.is_closed() {
                *counts.entry(bucket.reason).or_default() += bucket.count;
            }
        }

        let mut counts: Vec<_> = counts.into_iter().collect();
        counts.sort_by_key(|(reason, count)| (std::cmp::Reverse(*count), *reason));
        counts
    }

    pub fn totals(&self) -> DeadLetterTotals {
        let mut totals = DeadLetterTotals::default();
        for bucket in &self.buckets {
            totals.add_many(bucket.status, bucket.count.unsigned_abs());
            totals.overdue += bucket.overdue.unsigned_abs();
        }
        totals
    }

    /// Counts the dead letters that `--status undecided` matches.
    pub fn undecided_count(&self) -> i64 {
        self.sum(|bucket| bucket.status.is_undecided())
    }

    /// Counts the undecided dead letters that the service will recover automatically.
    pub fn retried_automatically(&self) -> i64 {
        self.sum(TotalsBucket::will_be_retried)
    }

    /// Counts those of them that have been due for more than two hours.
    pub fn overdue_count(&self) -> i64 {
        self.buckets.iter().map(|bucket| bucket.overdue).sum()
    }

    /// Counts the dead letters of the last day that were given up without a disposition.
    pub fn unexplained_give_up_count(&self) -> i64 {
        self.buckets.iter().map(|bucket| bucket.unexplained).sum()
    }

    /// Counts the dead letters that the service will recover automatically, and damage in doing so.
    pub fn damaged_by_retry(&self) -> i64 {
        self.sum(|bucket| bucket.will_be_retried() && self.rules.damages(&bucket.source_table))
    }

    /// Counts the dead letters that the service will recover into its outbox.
    pub fn outbox_retry_count(&self) -> i64 {
        self.sum(|bucket| {
            let table = bucket.source_table.known();
            bucket.will_be_retried() && table == Some(SourceTable::Outbox)
        })
    }

    /// Whether the service will recover any dead letter that has failed in a receptor.
    pub fn retries_begun_receptors(&self) -> bool {
        let mut buckets = self.buckets.iter();
        buckets.any(|bucket| bucket.will_be_retried() && bucket.has_begun_receptors)
    }

    pub fn needs_decision_count(&self) -> i64 {
        self.sum(|bucket| bucket.status == DeadLetterStatus::NeedsDecision)
    }

    pub fn weak_hold_count(&self) -> i64 {
        self.sum(TotalsBucket::has_weak_hold)
    }

    /// Counts the dead letters that `--status detached` matches.
    pub fn detached_count(&self) -> i64 {
        self.sum(|bucket| bucket.could_run_again)
    }

    /// Returns how many dead letters are on hold or promoted, and when the oldest of them was
    /// dead-lettered.
    pub fn on_hold(&self) -> Option<(i64, Instant)> {
        let is_held = |bucket: &TotalsBucket| bucket.status.is_postponed();
        let oldest = self
            .buckets
            .iter()
            .filter(|bucket| is_held(bucket))
            .map(|bucket| bucket.oldest)
            .min()?;

        Some((self.sum(is_held), oldest))
    }

    /// The statuses of the dead letters that [`on_hold`](Self::on_hold) counts.
    pub fn held_statuses(&self) -> Vec<DeadLetterStatus> {
        let statuses = self.by_status().into_iter().map(|it| it.status);
        statuses.filter(|status| status.is_postponed()).collect()
    }

    /// Those statuses in words, as in `on hold or promoted`.
    pub fn describe_hold(&self) -> String {
        let words = self.held_statuses().into_iter().map(|it| it.in_prose());
        Vec::from_iter(words).join(" or ")
    }

    /// How many were dead-lettered in each of the last [`HOURS`] hours, the oldest first.
    pub fn by_hour(&self) -> [i64; HOURS] {
        let mut hours = [0; HOURS];
        for bucket in &self.buckets {
            if let Some(ago) = bucket.hours_ago
                && ago < HOURS
            {
                hours[HOURS - 1 - ago] += bucket.count;
            }
        }
        hours
    }

    /// When the newest dead letter was created.
    pub fn newest_at(&self) -> Option<Instant> {
        self.buckets.iter().map(|bucket| bucket.newest).max()
    }

    fn sum(&self, predicate: impl Fn(&TotalsBucket) -> bool) -> i64 {
        self.buckets
            .iter()
            .filter(|bucket| predicate(bucket))
            .map(|bucket| bucket.count)
            .sum()
    }
}

impl FromRow<'_, PgRow> for TotalsBucket {
    fn from_row(row: &PgRow) -> Result<Self, sqlx::Error> {
        let hours_ago: Option<i32> = row.try_get("hours_ago")?;

        Ok(Self {
            status: super::decode_status(row)?,
            is_held_indefinitely: row.try_get("is_held_indefinitely")?,
            could_run_again: row.try_get("could_run_again")?,
            recovery_status: RecoveryStatus::from_i32(row.try_get("recovery_status")?),
            reason: FailureReason::from_i32(row.try_get("failure_reason")?),
            source_table: row.try_get("source_table")?,
            hours_ago: hours_ago.and_then(|ago| usize::try_from(ago).ok()),
            count: row.try_get("count")?,
            overdue: row.try_get("overdue")?,
            unexplained: row.try_get("unexplained")?,
            has_begun_receptors: row.try_get("has_begun_receptors")?,
            oldest: row.try_get("oldest")?,
            newest: row.try_get("newest")?,
        })
    }
}
