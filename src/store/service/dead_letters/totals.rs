//! Dead letter totals from a single scan: by status, reason and time, and how many need an
//! operator.

use std::collections::BTreeMap;
use std::time::Duration;

use sqlx::postgres::PgRow;
use sqlx::postgres::types::PgInterval;
use sqlx::{FromRow, Row};

use crate::base::instant::Instant;
use crate::domain::dead_letter::{NextRecovery, RecoveryRules};
use crate::domain::failure_reason::FailureReason;
use crate::domain::recovery_policy::{PolicyStep, next_step};
use crate::domain::status::{Disposition, RecoveryStatus};
use crate::error::Result;
use crate::store::postgres::query::NOTHING;
use crate::store::postgres::read::{ReadTx, read};
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::partial_reads::{self, TablePart};

queries! {
    TOTALS = [include_str!("totals/totals.sql")], needs: ["wh_dead_letters"];
}

/// How many hours the hourly counts cover.
pub const HOURS: usize = 24;

/// Dead letters that share all attributes that determine what happens to them next.
#[derive(Clone, Copy, Debug)]
struct TotalsBucket {
    status: RecoveryStatus,
    reason: FailureReason,
    next: NextRecovery,
    is_replaced: bool,
    is_detached: bool,
    /// Whether the service recovers them at its first scan after the time in [`NextRecovery`].
    retried_automatically: bool,
    is_damaged_by_recovery: bool,
    hours_ago: Option<usize>,
    count: i64,
    oldest: Instant,
    newest: Instant,
}

#[derive(Clone, Copy, Debug)]
pub struct StatusCount {
    pub status: RecoveryStatus,
    pub count: i64,
    pub oldest: Instant,
    pub newest: Instant,
}

#[derive(Clone, Debug)]
pub struct DeadLetterVitals {
    buckets: Vec<TotalsBucket>,
    rules: RecoveryRules,
}

/// Counts the dead letters, optionally only those that were dead-lettered `within` a recent period.
/// Set `by_hour` to use [`DeadLetterVitals::by_hour`].
pub async fn count(
    tx: &mut ReadTx<'_>,
    within: Option<Duration>,
    by_hour: bool,
) -> Result<DeadLetterVitals> {
    const ERROR_CONTEXT: &str = "count the dead letters";

    tx.capabilities().require_dead_letters()?;
    let [rows] = tx
        .batch(ERROR_CONTEXT, [count_query(tx, within, by_hour)])
        .await?;
    let rules = tx.capabilities().recovery_rules();
    let buckets = read::<TotalsBucketRow>(ERROR_CONTEXT, &rows)?
        .into_iter()
        .map(|row| row.into_bucket(rules))
        .collect();

    Ok(DeadLetterVitals { buckets, rules })
}

/// The query behind [`count`], for batching.
pub fn count_query(tx: &ReadTx<'_>, within: Option<Duration>, by_hour: bool) -> Statement {
    if !tx.capabilities().has_dead_letters() {
        return statement(NOTHING);
    }

    let within = within.map(|within| PgInterval {
        microseconds: i64::try_from(within.as_micros()).unwrap_or(i64::MAX),
        ..PgInterval::default()
    });

    statement(TOTALS)
        .param("within", within)
        .param("by_hour", by_hour)
        .with_scan_cutoff(partial_reads::scan_cutoff(tx, TablePart::DeadLetters))
}

impl DeadLetterVitals {
    pub fn by_status(&self) -> Vec<StatusCount> {
        let mut counts: BTreeMap<RecoveryStatus, StatusCount> = BTreeMap::new();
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

    /// Counts by failure reason, largest first. Excludes dead letters that are recovered, given up
    /// or back in their queues.
    pub fn unrecovered_by_reason(&self) -> Vec<(FailureReason, i64)> {
        let mut counts: BTreeMap<FailureReason, i64> = BTreeMap::new();
        let statuses = unrecovered_statuses(self.rules);
        for bucket in &self.buckets {
            if statuses.contains(&bucket.status) {
                *counts.entry(bucket.reason).or_default() += bucket.count;
            }
        }

        let mut counts: Vec<_> = counts.into_iter().collect();
        counts.sort_by_key(|(reason, count)| (std::cmp::Reverse(*count), *reason));
        counts
    }

    /// Counts the dead letters that `--status undecided` matches.
    pub fn undecided_count(&self) -> i64 {
        self.sum(|bucket| is_undecided(bucket.next))
    }

    /// Counts the undecided dead letters that the service will recover automatically.
    pub fn retried_automatically(&self) -> i64 {
        self.sum(|bucket| bucket.retried_automatically)
    }

    /// Counts the dead letters that the service will recover automatically, and damage in doing so.
    pub fn damaged_by_retry(&self) -> i64 {
        self.sum(|bucket| bucket.retried_automatically && bucket.is_damaged_by_recovery)
    }

    /// Counts the dead letters that `--status needs-decision` matches.
    pub fn needs_decision_count(&self) -> i64 {
        let requeued =
            self.sum(|bucket| bucket.is_detached && bucket.status == RecoveryStatus::HELD);
        self.undecided_count() - self.retried_automatically() - requeued
    }

    /// Counts the dead letters that `--status detached` matches.
    pub fn detached_count(&self) -> i64 {
        self.sum(|bucket| bucket.is_detached)
    }

    /// Returns how many dead letters `--status on-hold` matches, and when the oldest of
    /// them was dead-lettered.
    pub fn on_hold(&self) -> Option<(i64, Instant)> {
        let is_held =
            |bucket: &TotalsBucket| bucket.next == NextRecovery::Held && !bucket.is_replaced;
        let oldest = self
            .buckets
            .iter()
            .filter(|bucket| is_held(bucket))
            .map(|bucket| bucket.oldest)
            .min()?;

        Some((self.sum(is_held), oldest))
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

/// The statuses of dead letters that are not recovered, given up or back in their queues.
pub fn unrecovered_statuses(rules: RecoveryRules) -> Vec<RecoveryStatus> {
    let mut statuses = vec![RecoveryStatus::PENDING, RecoveryStatus::HELD];
    if !rules.follows_message {
        statuses.push(RecoveryStatus::RECOVERING);
    }
    statuses
}

/// Whether a dead letter is undecided. This must agree with the SQL in
/// [`FILTERED_DEAD_LETTERS`](crate::store::service::fragments::FILTERED_DEAD_LETTERS).
fn is_undecided(next: NextRecovery) -> bool {
    !matches!(
        next,
        NextRecovery::Held | NextRecovery::GivenUp | NextRecovery::InQueue | NextRecovery::Done
    )
}

struct TotalsBucketRow {
    status: RecoveryStatus,
    disposition: Disposition,
    recovered: bool,
    replaced: bool,
    detached: bool,
    reason: FailureReason,
    recovery_attempts: i32,
    source_table: String,
    hours_ago: Option<i32>,
    count: i64,
    oldest: Instant,
    newest: Instant,
}

impl FromRow<'_, PgRow> for TotalsBucketRow {
    fn from_row(row: &PgRow) -> Result<Self, sqlx::Error> {
        Ok(Self {
            status: RecoveryStatus::from_i32(row.try_get("recovery_status")?),
            disposition: Disposition::from_i32(row.try_get("disposition")?),
            recovered: row.try_get("recovered")?,
            replaced: row.try_get("replaced")?,
            detached: row.try_get("detached")?,
            reason: FailureReason::from_i32(row.try_get("failure_reason")?),
            recovery_attempts: row.try_get("recovery_attempts")?,
            source_table: row.try_get("source_table")?,
            hours_ago: row.try_get("hours_ago")?,
            count: row.try_get("count")?,
            oldest: row.try_get("oldest")?,
            newest: row.try_get("newest")?,
        })
    }
}

impl TotalsBucketRow {
    fn into_bucket(self, rules: RecoveryRules) -> TotalsBucket {
        let next = NextRecovery::from_columns(
            self.status,
            self.disposition,
            self.recovered,
            &self.source_table,
            None,
            rules,
        );

        let step = next_step(self.reason, self.recovery_attempts);
        let retried_automatically = matches!(
            (next, step),
            (NextRecovery::Service(_), PolicyStep::Recover { .. })
        );
        TotalsBucket {
            status: self.status,
            reason: self.reason,
            next,
            is_replaced: self.replaced,
            is_detached: self.detached
                && (rules.follows_message || self.status == RecoveryStatus::HELD),
            retried_automatically,
            is_damaged_by_recovery: rules.damages(&self.source_table),
            hours_ago: self.hours_ago.and_then(|ago| usize::try_from(ago).ok()),
            count: self.count,
            oldest: self.oldest,
            newest: self.newest,
        }
    }
}
