//! Counts the work rows that are scheduled for later.

use sqlx::postgres::PgRow;
use sqlx::{FromRow, Row};

use crate::base::instant::Instant;
use crate::domain::backoff;
use crate::domain::histogram::future_bounds;
use crate::domain::postponement::PostponementKind;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::partial_reads::{self, TablePart};

queries! {
    SCHEDULED = [include_str!("backlog/scheduled.sql")];
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum WaitReason {
    /// The back-off rule set the time.
    BackOff,
    /// The application or an operator set the time.
    Planned,
    /// Scheduled for infinity.
    Parked,
    /// Waiting for the coalesce worker.
    Coalescing,
}

/// Rows of one table with the same reason to wait, the same number of tries and a similar time
/// left.
#[derive(Clone, Debug)]
pub struct ScheduledGroup {
    pub table: WorkTable,
    pub wait_reason: WaitReason,
    /// Tries so far, capped at the number where the delay stops growing.
    pub tries: i32,
    /// The index of the interval of [`future_bounds`] that contains the scheduled time, or `None`
    /// when parked.
    pub bucket: Option<usize>,
    pub count: i64,
    pub earliest_at: Instant,
    pub latest_at: Instant,
}

/// Counts the unprocessed rows that are scheduled for later.
pub async fn count_scheduled(tx: &mut ReadTx<'_>) -> Result<Vec<ScheduledGroup>> {
    let delays: Vec<i64> = (0..=backoff::ATTEMPTS_AT_MAX_DELAY)
        .filter_map(|tries| {
            i64::try_from(backoff::delay(i32::try_from(tries).ok()?).as_secs()).ok()
        })
        .collect();
    partial_reads::narrow(tx, TablePart::Scheduled).await;

    let scheduled = statement(SCHEDULED)
        .with_scan_cutoff(partial_reads::scan_cutoff(tx, TablePart::Scheduled))
        .param("delay_seconds", delays)
        .param("bucket_bounds", future_bounds(tx.now()));
    tx.fetch_all("count the scheduled rows", scheduled).await
}

impl FromRow<'_, PgRow> for ScheduledGroup {
    fn from_row(row: &PgRow) -> Result<Self, sqlx::Error> {
        let kind: Option<&str> = row.try_get("kind")?;
        let wait_reason = match kind.and_then(|name| name.parse().ok()) {
            None => WaitReason::Coalescing,
            Some(PostponementKind::Parked) => WaitReason::Parked,
            // The report lists back-offs by their delay, so it has no place for a longer one.
            Some(PostponementKind::BackingOff) if row.try_get("is_within_delay")? => {
                WaitReason::BackOff
            }
            Some(_) => WaitReason::Planned,
        };

        Ok(Self {
            table: super::decode_table(row)?,
            wait_reason,
            tries: row.try_get("tries")?,
            bucket: row
                .try_get::<Option<i32>, _>("bucket")?
                .and_then(|bucket| usize::try_from(bucket).ok()),
            count: row.try_get("count")?,
            earliest_at: row.try_get("next")?,
            latest_at: row.try_get("latest")?,
        })
    }
}
