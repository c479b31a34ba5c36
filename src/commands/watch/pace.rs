//! Decides when the next sample is due, so that `watch` adds little load to a service in trouble.

use std::time::{Duration, Instant};

/// The interval is at least this many times as long as our reads take.
const IDLE_FACTOR: u32 = 5;
/// Reads that together take less than this never delay the next sample.
const CHEAP_READ: Duration = Duration::from_millis(250);

pub struct SamplePace {
    every: Duration,
    /// When the last sample began. `None` makes the next one due at once.
    began: Option<Instant>,
    sample: Duration,
    /// The time that the sample and the reads after it took.
    busy: Duration,
}

impl SamplePace {
    /// Starts after a first sample that `began` at this time.
    pub fn new(every: Duration, began: Instant) -> Self {
        Self {
            every,
            began: Some(began),
            sample: began.elapsed(),
            busy: began.elapsed(),
        }
    }

    pub fn sampled(&mut self, took: Duration) {
        self.began = Instant::now().checked_sub(took);
        self.sample = took;
        self.busy = took;
    }

    /// Accounts for another read. It stretches the interval, so that the load stays that of the
    /// samples alone.
    pub fn spent(&mut self, took: Duration) {
        self.busy += took;
    }

    pub fn hurry(&mut self) {
        self.began = None;
    }

    fn interval(&self) -> Duration {
        let stretch = self
            .busy
            .div_duration_f64(self.sample.max(CHEAP_READ))
            .max(1.0);
        let stretched = Duration::try_from_secs_f64(self.every.as_secs_f64() * stretch)
            .unwrap_or(Duration::MAX);
        stretched.max(self.busy.saturating_mul(IDLE_FACTOR))
    }

    /// The time until the next sample.
    pub fn wait(&self) -> Duration {
        self.began.map_or(Duration::ZERO, |began| {
            self.interval().saturating_sub(began.elapsed())
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn interval(sample: u64, lists: u64) -> u128 {
        let mut pace = SamplePace::new(Duration::from_secs(5), Instant::now());
        pace.sampled(Duration::from_millis(sample));
        pace.spent(Duration::from_millis(lists));
        pace.interval().as_millis()
    }

    #[test]
    fn lists_add_no_load_to_a_large_database() {
        assert_eq!(interval(30, 120), 5_000);
        assert_eq!(interval(500, 0), 5_000);
        assert_eq!(interval(500, 1_000), 15_000);
        assert_eq!(interval(2_000, 0), 10_000);
        assert_eq!(interval(2_000, 2_000), 20_000);
    }
}
