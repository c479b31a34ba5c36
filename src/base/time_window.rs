//! Divides a time window into periods that begin at round times, and counts by period.

use std::time::Duration;

use super::instant::Instant;

/// The maximum number of whole periods. A chart with more bars would be illegible on a phone.
const MAX_PERIODS: u64 = 48;
/// The period lengths to choose from, in minutes. Longer periods are whole days.
const ROUND_MINUTES: [u64; 12] = [1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720, 1440];
const MINUTES_PER_DAY: u64 = 24 * 60;
const UTC_OFFSET_SECONDS: i32 = 0;

#[derive(Clone, Debug)]
pub struct TimeWindow {
    pub since: Instant,
    /// The exclusive end.
    pub until: Instant,
    /// The length of a period. The first and the last may be shorter.
    pub step: Duration,
    /// `since`, the boundaries between the periods, and `until`.
    pub edges: Vec<Instant>,
}

/// A count for each period of a window, and for the times before and after the window.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeriodCounts {
    pub before: i64,
    pub periods: Vec<i64>,
    pub after: i64,
}

impl PeriodCounts {
    pub fn total(&self) -> i64 {
        self.before + self.periods.iter().sum::<i64>() + self.after
    }
}

impl TimeWindow {
    /// Divides the range into periods. Returns `None` unless both times are finite and `since` is
    /// before `until`.
    pub fn new(since: Instant, until: Instant) -> Option<Self> {
        if until.since(since)?.is_zero() {
            return None;
        }

        let undivided = Self {
            since,
            until,
            step: Duration::ZERO,
            edges: Vec::new(),
        };
        let (step, inner_edges) = undivided.round_times(MAX_PERIODS, UTC_OFFSET_SECONDS);

        Some(Self {
            step,
            edges: [vec![since], inner_edges, vec![until]].concat(),
            ..undivided
        })
    }

    pub fn length(&self) -> Duration {
        self.until.since(self.since).unwrap_or_default()
    }

    /// Picks a round step, and returns it with up to `max_count` times inside the window. The times
    /// are round in the time zone that is `offset_seconds` seconds ahead of UTC.
    pub fn round_times(&self, max_count: u64, offset_seconds: i32) -> (Duration, Vec<Instant>) {
        let min_minutes = self.length().as_secs().div_ceil(60 * max_count);
        let minutes = ROUND_MINUTES
            .into_iter()
            .find(|round| *round >= min_minutes)
            .unwrap_or(min_minutes.next_multiple_of(MINUTES_PER_DAY));
        let step = Duration::from_secs(60 * minutes);

        let local_micros = self
            .since
            .unix_micros()
            .unwrap_or(0)
            .saturating_add(i64::from(offset_seconds) * 1_000_000);
        let step_micros = i64::try_from(step.as_micros()).unwrap_or(i64::MAX);
        let into_step = Duration::from_micros(local_micros.rem_euclid(step_micros).unsigned_abs());
        let first = self.since.saturating_add(step - into_step);

        let times = std::iter::successors(Some(first), |time| Some(time.saturating_add(step)))
            .take_while(|time| *time < self.until)
            .collect();
        (step, times)
    }

    /// The 1-based number of the period that contains `time`, or 0 if it is before the window.
    pub fn period_of(&self, time: Instant) -> usize {
        self.edges.partition_point(|edge| *edge <= time)
    }

    /// Sums `(period number, count)` pairs by period. See [`Self::period_of`] for the numbering.
    pub fn sum_by_period(&self, counts: impl IntoIterator<Item = (usize, i64)>) -> PeriodCounts {
        let mut totals = PeriodCounts {
            before: 0,
            periods: vec![0; self.edges.len() - 1],
            after: 0,
        };

        for (period, count) in counts {
            match period {
                0 => totals.before += count,
                _ if period > totals.periods.len() => totals.after += count,
                _ => totals.periods[period - 1] += count,
            }
        }
        totals
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(seconds: i64) -> Instant {
        Instant::from_unix_micros(seconds * 1_000_000)
    }

    #[test]
    fn a_window_includes_its_start_and_excludes_its_end() {
        let window = TimeWindow::new(at(30), at(180)).unwrap();
        assert_eq!(window.edges, [30, 60, 120, 180].map(at));

        let series = window
            .sum_by_period([29, 30, 60, 119, 180].map(|time| (window.period_of(at(time)), 1)));
        assert_eq!(
            series,
            PeriodCounts {
                before: 1,
                periods: vec![1, 2, 0],
                after: 1
            }
        );
        assert!(TimeWindow::new(at(30), at(30)).is_none());
        assert!(
            TimeWindow::new(at(7), at(2_000_000_000))
                .unwrap()
                .edges
                .len()
                <= 50
        );
    }
}
