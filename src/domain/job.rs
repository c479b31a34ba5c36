//! Jobs: runbooks that run on a schedule, and that are reported if they stop.

use std::time::Duration;

use crate::base::duration::format_coarse;
use crate::base::instant::Instant;

/// A job may miss one run, but by no more than this.
const MAX_MISSED_TIME: Duration = Duration::from_secs(3600);
/// The time that a run itself may take.
const RUN_TIME: Duration = Duration::from_secs(300);

/// How a run of a runbook ended.
#[derive(Debug)]
pub struct JobRun {
    pub name: String,
    pub expected_every: Option<Duration>,
    /// The step that failed, its exit code and its error. It is the same for runs that fail in the
    /// same way.
    pub failure: Option<String>,
    /// False if a step could not do its work, as opposed to finding a problem.
    pub has_worked: bool,
    /// Whether a signal or a timeout ended it.
    pub was_stopped: bool,
}

/// A runbook that declares how often it runs.
#[derive(Debug)]
pub struct WatchedJob {
    pub name: String,
    pub expected_every: Duration,
    pub finished_at: Instant,
    pub worked_at: Instant,
    pub failure: Option<String>,
}

impl WatchedJob {
    pub fn has_stopped(&self, now: Instant) -> bool {
        self.overdue_age(self.finished_at, now).is_some()
    }

    fn overdue_age(&self, time: Instant, now: Instant) -> Option<Duration> {
        let every = self.expected_every;
        let patience = every.saturating_add(every.min(MAX_MISSED_TIME) + RUN_TIME);
        now.since(time).filter(|age| *age > patience)
    }

    /// Says, as a clause, that the job has stopped or keeps failing. Returns `None` if it works.
    pub fn find_problem(&self, now: Instant) -> Option<String> {
        let name = &self.name;
        if let Some(age) = self.overdue_age(self.finished_at, now) {
            return Some(format!(
                "the job `{name}` last ran {} ago, but should run every {}",
                format_coarse(age),
                format_coarse(self.expected_every)
            ));
        }

        let age = format_coarse(self.overdue_age(self.worked_at, now)?);
        Some(match &self.failure {
            Some(failure) => format!("the job `{name}` has not succeeded for {age}: {failure}"),
            None => format!("the job `{name}` has not succeeded for {age}"),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_job_may_miss_one_run_but_no_more_than_an_hour() {
        let minutes = |count: u64| Duration::from_secs(60 * count);
        let now = Instant::from_unix_micros(1_800_000_000_000_000);
        let problem = |every, finished, worked| {
            let job = WatchedJob {
                name: "heal".to_owned(),
                expected_every: minutes(every),
                finished_at: now.saturating_sub(minutes(finished)),
                worked_at: now.saturating_sub(minutes(worked)),
                failure: None,
            };
            job.find_problem(now).unwrap_or_default()
        };

        assert_eq!(problem(10, 25, 25), "");
        assert!(problem(10, 26, 26).contains("last ran 26m ago"));
        assert!(problem(10, 1, 26).contains("not succeeded for 26m"));
        assert_eq!(problem(24 * 60, 25 * 60, 25 * 60), "");
        assert!(problem(24 * 60, 26 * 60, 26 * 60).contains("last ran"));
    }
}
