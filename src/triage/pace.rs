//! Decides when the next sample is due, so that `watch` adds little load to a service in trouble.

use std::time::{Duration, Instant};

/// The interval is at least this multiple of the time spent reading.
const IDLE_FACTOR: u32 = 5;
/// Reads that together take less than this never delay the next sample.
const CHEAP_READ: Duration = Duration::from_millis(250);

pub struct SamplePace {
    /// The interval that the user asked for.
    every: Duration,
    /// When the last sample started.
    started_at: Instant,
    /// The duration of the last sample.
    sample_time: Duration,
    /// The duration of the last sample and of all reads since.
    total_read_time: Duration,
    /// The duration of the reads that the user's keys have caused since the last sample.
    lookup_time: Duration,
}

impl SamplePace {
    /// Creates the schedule just after the first sample, which started at `started_at`.
    pub fn new(every: Duration, started_at: Instant) -> Self {
        Self {
            every,
            started_at,
            sample_time: started_at.elapsed(),
            total_read_time: started_at.elapsed(),
            lookup_time: Duration::ZERO,
        }
    }

    pub fn record_sample(&mut self, elapsed: Duration) {
        let now = Instant::now();
        self.started_at = now.checked_sub(elapsed).unwrap_or(now);
        self.sample_time = elapsed;
        self.total_read_time = elapsed;
        self.lookup_time = Duration::ZERO;
    }

    /// Records a read other than a sample. This stretches the interval, so that the total load is
    /// no more than the samples alone would cause.
    pub fn record_read(&mut self, elapsed: Duration) {
        self.total_read_time += elapsed;
    }

    /// Records a read for the details of a selection. It only counts towards the idle time, because
    /// moving around would otherwise keep the numbers from being refreshed.
    pub fn record_lookup(&mut self, elapsed: Duration) {
        self.lookup_time += elapsed;
    }

    fn interval(&self) -> Duration {
        let stretch = self
            .total_read_time
            .div_duration_f64(self.sample_time.max(CHEAP_READ))
            .max(1.0);
        let stretched = Duration::try_from_secs_f64(self.every.as_secs_f64() * stretch)
            .unwrap_or(Duration::MAX);
        let busy_time = self.total_read_time + self.lookup_time;
        stretched.max(busy_time.saturating_mul(IDLE_FACTOR))
    }

    /// The time until the next sample.
    pub fn time_until_due(&self) -> Duration {
        self.interval().saturating_sub(self.started_at.elapsed())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn interval_millis(sample_millis: u64, list_millis: u64) -> u128 {
        let mut pace = SamplePace::new(Duration::from_secs(5), Instant::now());
        pace.record_sample(Duration::from_millis(sample_millis));
        pace.record_read(Duration::from_millis(list_millis));
        pace.interval().as_millis()
    }

    #[test]
    fn lists_add_no_load_to_a_large_database() {
        assert_eq!(interval_millis(30, 120), 5_000);
        assert_eq!(interval_millis(500, 0), 5_000);
        assert_eq!(interval_millis(500, 1_000), 15_000);
        assert_eq!(interval_millis(2_000, 0), 10_000);
        assert_eq!(interval_millis(2_000, 2_000), 20_000);
    }
}
