//! Predicts when the service retries a failed row, and when it dead-letters the row (facts §3.2,
//! §3.3).
//!
//! The counters are those in the row after its last failure: `attempts`, or `failures` for
//! projections that have that column.

use std::time::Duration;

use crate::base::instant::Instant;

const BASE_SECONDS: u64 = 30;
/// The maximum delay, as a multiple of [`BASE_SECONDS`].
const MAX_FACTOR: u64 = 10;
pub const MAX_DELAY: Duration = Duration::from_secs(BASE_SECONDS * MAX_FACTOR);
/// The longest wait that can be a back-off. A failure may commit after our snapshot's time.
pub const MAX_RETRY_WAIT: Duration = MAX_DELAY.saturating_add(Duration::from_secs(5));
/// The number of attempts at which the delay stops growing.
pub const ATTEMPTS_AT_MAX_DELAY: i64 = 4;

/// From how many attempts a message has shown that its failure is no accident.
pub const REPEATED_FAILURE: i32 = 2;

/// The delay after the failure that brought the counter to `attempts`:
/// 30 s × min(2^min(attempts, 10), 10).
pub fn delay(attempts: i32) -> Duration {
    let exponent = u32::try_from(attempts.clamp(0, 10)).unwrap_or_default();
    Duration::from_secs(BASE_SECONDS * MAX_FACTOR.min(1 << exponent))
}

/// When a row that backs off until `retry_at` failed. No column holds that time.
///
/// Returns `None` if the row waits longer than its count of attempts explains.
pub fn last_failure_at(attempts: i32, retry_at: Instant, now: Instant) -> Option<Instant> {
    Some(retry_at.saturating_sub(delay(attempts))).filter(|time| *time <= now)
}

/// The column that decides when a worker dead-letters a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RetryCounter {
    /// `attempts`: each claim adds one before the worker compares it with the cap.
    Attempts,
    /// `failures` of a projection item: each reported failure adds one, a claim none.
    Failures,
}

/// How many more tries a row gets before the claim that dead-letters it, with the service's cap.
///
/// A worker dead-letters a row when it claims it as attempt `cap + 1`. [`RetryCounter::Failures`] is
/// assumed to follow the same "more than cap" rule.
pub fn tries_left(counter: RetryCounter, count: i32, cap: i32) -> i64 {
    (last_try_count(counter, cap) - i64::from(count)).max(0)
}

/// The shortest time until the service can dead-letter a retrying row, after which its followers
/// run.
///
/// This assumes that a worker claims the row as soon as it is due, that each try fails at once, and
/// that the failure is reported. Returns `None` for a parked row, which is never tried.
pub fn time_until_dead_lettered(
    counter: RetryCounter,
    count: i32,
    cap: i32,
    scheduled_for: Option<Instant>,
    now: Instant,
) -> Option<Duration> {
    let wait = match scheduled_for {
        Some(Instant::Infinity) => return None,
        Some(time) => time.since(now).unwrap_or_default(),
        None => Duration::ZERO,
    };

    let next_try = i64::from(count.max(0)) + 1;
    Some(wait.saturating_add(total_delay(next_try, last_try_count(counter, cap))))
}

/// The sum of the delays that follow the tries from `first` to `last`.
pub fn total_delay(first: i64, last: i64) -> Duration {
    let growing_delay_seconds: u64 = (first..=last.min(ATTEMPTS_AT_MAX_DELAY - 1))
        .filter_map(|count| i32::try_from(count).ok())
        .map(|count| delay(count).as_secs())
        .sum();
    let tries_at_max_delay =
        u64::try_from(last - first.max(ATTEMPTS_AT_MAX_DELAY) + 1).unwrap_or_default();
    Duration::from_secs(growing_delay_seconds + tries_at_max_delay * BASE_SECONDS * MAX_FACTOR)
}

/// The counter after the last try that still runs and fails.
pub(super) fn last_try_count(counter: RetryCounter, cap: i32) -> i64 {
    let cap = i64::from(cap);
    match counter {
        RetryCounter::Failures => cap + 1,
        RetryCounter::Attempts => cap,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const NOW: Instant = Instant::from_unix_micros(1_796_040_000_000_000);

    fn secs(seconds: u64) -> Duration {
        Duration::from_secs(seconds)
    }

    #[test]
    fn the_delay_doubles_up_to_five_minutes() {
        let delays: Vec<u64> = (0..=6).map(|attempts| delay(attempts).as_secs()).collect();
        assert_eq!(delays, [30, 60, 120, 240, 300, 300, 300]);
        assert_eq!(delay(i32::MAX), secs(300));
        assert_eq!(delay(i32::MIN), secs(30));
    }

    #[test]
    fn the_tenth_attempt_still_runs() {
        let left = |count| tries_left(RetryCounter::Attempts, count, 10);
        assert_eq!(left(9), 1);
        assert_eq!(left(10), 0);
        assert_eq!(left(4_000), 0);
        assert_eq!(tries_left(RetryCounter::Failures, 10, 10), 1);
    }

    #[test]
    fn a_row_is_dead_lettered_after_the_remaining_delays() {
        let time_left = |count, scheduled| {
            time_until_dead_lettered(RetryCounter::Attempts, count, 10, scheduled, NOW)
        };

        // At the cap, the next claim dead-letters the row as soon as it is due.
        assert_eq!(time_left(10, None), Some(secs(0)));
        assert_eq!(
            time_left(10, Some(NOW.saturating_add(secs(100)))),
            Some(secs(100))
        );

        // The 10th attempt fails, the row waits five minutes, and the 11th claim dead-letters it.
        assert_eq!(time_left(9, None), Some(secs(300)));

        // For a new row, attempts 1, 2 and 3 wait 60, 120 and 240 s, and attempts 4 to 10 wait five
        // minutes each.
        assert_eq!(time_left(0, None), Some(secs(60 + 120 + 240 + 7 * 300)));
        assert_eq!(
            time_left(0, Some(NOW.saturating_sub(secs(50)))),
            Some(secs(2_520))
        );
        assert_eq!(time_left(3, Some(Instant::Infinity)), None);
    }

    #[test]
    fn a_failure_is_never_dated_in_the_future() {
        let failed_at = |attempts| last_failure_at(attempts, NOW.saturating_add(secs(180)), NOW);
        assert_eq!(failed_at(4), Some(NOW.saturating_sub(secs(120))));
        assert_eq!(failed_at(2), None);
    }

    proptest! {
        #[test]
        fn no_numbers_make_it_panic(count: i32, cap: i32, at: i64, now: i64) {
            let at = Some(Instant::from_pg_micros(at));
            let now = Instant::from_pg_micros(now);
            for counter in [RetryCounter::Attempts, RetryCounter::Failures] {
                let _ = tries_left(counter, count, cap);
                let _ = time_until_dead_lettered(counter, count, cap, at, now);
            }
        }

        #[test]
        fn the_time_left_is_the_sum_of_the_delays(count in 0_i32..15, cap in 1_i32..15) {
            let total: Duration = (count + 1..=cap).map(delay).sum();
            prop_assert_eq!(
                time_until_dead_lettered(RetryCounter::Attempts, count, cap, None, NOW),
                Some(total)
            );
        }
    }
}
