//! The dead letters of a service in numbers, all from one look at the table: where they stand, why and when they died, and
//! which of them wait for somebody.

use std::collections::BTreeMap;
use std::time::Duration;

use sqlx::postgres::PgRow;
use sqlx::{FromRow, Row};

use crate::domain::dead_letter::{Next, RecoveryRules};
use crate::domain::failure_reason::FailureReason;
use crate::domain::recovery_policy::{PolicyStep, next_step};
use crate::domain::status::{Disposition, RecoveryStatus};
use crate::domain::tools::instant::Instant;
use crate::error::Result;
use crate::store::postgres::batch::Inline;
use crate::store::postgres::read::{ReadTx, read};

/// How many hours back they are counted one by one.
pub const HOURS: usize = 24;

/// Dead letters that are alike in what decides about them.
#[derive(Clone, Copy, Debug)]
struct Alike {
    status: RecoveryStatus,
    reason: FailureReason,
    next: Next,
    /// The service puts them back at its next scan after the time that [`Next`] has.
    comes_back: bool,
    hours_ago: Option<usize>,
    count: i64,
    oldest: Instant,
    newest: Instant,
}

/// Dead letters that stand at the same point.
#[derive(Clone, Copy, Debug)]
pub struct StatusCount {
    /// Where they stand.
    pub status: RecoveryStatus,
    /// How many.
    pub count: i64,
    /// When the oldest died.
    pub oldest: Instant,
    /// When the newest died.
    pub newest: Instant,
}

/// The dead letters of a service, counted.
#[derive(Clone, Debug)]
pub struct DeadLetterTotals {
    alike: Vec<Alike>,
    rules: RecoveryRules,
}

/// Counts the dead letters; `within`: only those that died so recently; `by_hour`: so that [`DeadLetterTotals::by_hour`] knows them.
///
/// # Errors
/// Schema (7) where the service keeps none; what the database runs into.
pub async fn count(tx: &mut ReadTx<'_>, within: Option<Duration>, by_hour: bool) -> Result<DeadLetterTotals> {
    const DOING: &str = "count the dead letters";
    tx.capabilities().require_dead_letters()?;
    let [rows] = tx.batch(DOING, [ask(tx, within, by_hour)]).await?;
    let rules = tx.capabilities().recovery();
    let alike = read::<Line>(DOING, &rows)?.into_iter().map(|line| line.judged(rules)).collect();
    Ok(DeadLetterTotals { alike, rules })
}

/// The question of [`count`].
pub fn ask(tx: &ReadTx<'_>, within: Option<Duration>, by_hour: bool) -> Inline {
    if !tx.capabilities().dead_letters() {
        return Inline::new("");
    }
    let count = Inline::new(sql!("service/dead_letters/totals.sql"));
    let count = match within {
        Some(within) => count.interval(within),
        None => count.nulls(1),
    };
    count.flag(by_hour)
}

impl DeadLetterTotals {
    /// By where they stand.
    pub fn by_status(&self) -> Vec<StatusCount> {
        let mut counts: BTreeMap<RecoveryStatus, StatusCount> = BTreeMap::new();
        for Alike { status, count, oldest, newest, .. } in self.alike.iter().copied() {
            counts
                .entry(status)
                .and_modify(|known| {
                    known.count += count;
                    known.oldest = known.oldest.min(oldest);
                    known.newest = known.newest.max(newest);
                })
                .or_insert(StatusCount { status, count, oldest, newest });
        }
        counts.into_values().collect()
    }

    /// Those that are neither recovered nor given up, nor wait in their queues again, by why they died; most first.
    pub fn unrecovered_by_reason(&self) -> Vec<(FailureReason, i64)> {
        let mut counts: BTreeMap<FailureReason, i64> = BTreeMap::new();
        let statuses = unrecovered(self.rules);
        for alike in self.alike.iter().filter(|alike| statuses.contains(&alike.status)) {
            *counts.entry(alike.reason).or_default() += alike.count;
        }
        let mut counts: Vec<_> = counts.into_iter().collect();
        counts.sort_by_key(|(reason, count)| (std::cmp::Reverse(*count), *reason));
        counts
    }

    /// Those about which nobody has decided: what `--status undecided` finds.
    pub fn undecided(&self) -> i64 {
        self.sum(|alike| is_undecided(alike.next))
    }

    /// Those of them that died for this reason.
    pub fn undecided_of(&self, reason: FailureReason) -> i64 {
        self.sum(|alike| is_undecided(alike.next) && alike.reason == reason)
    }

    /// Those of them that the service puts back by itself, and when it comes to the next.
    pub fn coming_back(&self) -> (i64, Option<Instant>) {
        let due = self.alike.iter().filter(|alike| alike.comes_back).filter_map(|alike| match alike.next {
            Next::Service(at) => at,
            _ => None,
        });
        (self.sum(|alike| alike.comes_back), due.min())
    }

    /// How many died in each of the last [`HOURS`] hours, the oldest first.
    pub fn by_hour(&self) -> [i64; HOURS] {
        let mut hours = [0; HOURS];
        for alike in &self.alike {
            if let Some(hour) = alike.hours_ago.and_then(|ago| hours.get_mut(HOURS.checked_sub(ago + 1)?)) {
                *hour += alike.count;
            }
        }
        hours
    }

    /// When the last one died.
    pub fn last(&self) -> Option<Instant> {
        self.alike.iter().map(|alike| alike.newest).max()
    }

    fn sum(&self, which: impl Fn(&Alike) -> bool) -> i64 {
        self.alike.iter().filter(|alike| which(alike)).map(|alike| alike.count).sum()
    }
}

/// The statuses of dead letters that are neither recovered nor given up, nor wait in their queues again.
pub fn unrecovered(rules: RecoveryRules) -> Vec<RecoveryStatus> {
    let mut statuses = vec![RecoveryStatus::PENDING, RecoveryStatus::HELD];
    if !rules.follows_message {
        statuses.push(RecoveryStatus::RECOVERING);
    }
    statuses
}

/// The same condition as in `service/dead_letters/passing.sql`.
pub fn is_undecided(next: Next) -> bool {
    !matches!(next, Next::Held | Next::GivenUp | Next::InQueue | Next::Done)
}

struct Line {
    status: RecoveryStatus,
    disposition: Disposition,
    recovered: bool,
    reason: FailureReason,
    recovery_attempts: i32,
    source_table: String,
    hours_ago: Option<i32>,
    count: i64,
    oldest: Instant,
    newest: Instant,
    due_at: Instant,
}

impl FromRow<'_, PgRow> for Line {
    fn from_row(row: &PgRow) -> Result<Self, sqlx::Error> {
        Ok(Self {
            status: RecoveryStatus::from_i32(row.try_get("recovery_status")?),
            disposition: Disposition::from_i32(row.try_get("disposition")?),
            recovered: row.try_get("recovered")?,
            reason: FailureReason::from_i32(row.try_get("failure_reason")?),
            recovery_attempts: row.try_get("recovery_attempts")?,
            source_table: row.try_get("source_table")?,
            hours_ago: row.try_get("hours_ago")?,
            count: row.try_get("count")?,
            oldest: row.try_get("oldest")?,
            newest: row.try_get("newest")?,
            due_at: row.try_get("due_at")?,
        })
    }
}

impl Line {
    fn judged(self, rules: RecoveryRules) -> Alike {
        let stands = (self.status, self.disposition, self.recovered);
        let next = Next::of(stands, &self.source_table, Some(self.due_at), rules);
        let step = next_step(self.reason, self.recovery_attempts);
        let comes_back = matches!((next, step), (Next::Service(_), PolicyStep::Recover { .. }));
        Alike {
            status: self.status,
            reason: self.reason,
            next,
            comes_back,
            hours_ago: self.hours_ago.and_then(|ago| usize::try_from(ago).ok()),
            count: self.count,
            oldest: self.oldest,
            newest: self.newest,
        }
    }
}
