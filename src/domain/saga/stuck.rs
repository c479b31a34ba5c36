//! Detects stuck sagas with three independent tests.
//!
//! A lost event leaves no error behind, so the tests look for missing progress. A slow saga that
//! moves is not stuck.

use super::{Saga, SagaDefinition, SagaStatus};
use crate::base::duration::coarse;
use crate::base::instant::Instant;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum StuckTest {
    /// The saga is past its deadline. Without a deadline, it is past its SLA and is not known to
    /// make progress.
    Age,
    /// The saga has made no progress for too long.
    Progress,
    /// The saga is in a dead-end state, or its compensation failed.
    State,
}

impl StuckTest {
    pub const ALL: [Self; 3] = [Self::Age, Self::Progress, Self::State];

    /// The name in machine formats and flags.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// A test that says that a saga is stuck.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StuckReason {
    pub test: StuckTest,
    /// What the test found, as a sentence without a full stop.
    pub why: String,
    pub since: Option<Instant>,
}

/// The test results for an unfinished saga.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SagaJudgement {
    /// Empty if no test finds the saga stuck.
    pub reasons: Vec<StuckReason>,
    /// Past its SLA, but it still moves.
    pub slow: bool,
    /// The tests for which the row lacks data.
    pub unknown: Vec<StuckTest>,
}

impl SagaJudgement {
    /// Whether it is stuck past its deadline or its SLA.
    pub fn is_late(&self) -> bool {
        self.reasons
            .iter()
            .any(|reason| reason.test == StuckTest::Age)
    }

    /// The earliest time from which any test considers the saga stuck.
    pub fn since(&self) -> Option<Instant> {
        self.reasons.iter().filter_map(|reason| reason.since).min()
    }
}

impl SagaDefinition {
    /// Runs the tests. Returns `None` unless the saga is known to be unfinished.
    pub fn judge(&self, saga: &Saga, now: Instant) -> Option<SagaJudgement> {
        let standing = self.status(saga);
        if standing.terminal() != Some(false) {
            return None;
        }

        let mut judgement = SagaJudgement::default();
        self.judge_age(saga, now, &mut judgement);
        self.judge_progress(saga, now, &mut judgement);
        self.judge_state(saga, standing, &mut judgement);
        if self.is_library_saga() {
            super::library::judge(saga, now, &mut judgement);
        }

        Some(judgement)
    }

    fn judge_age(&self, saga: &Saga, now: Instant, judgement: &mut SagaJudgement) {
        if let Some(deadline) = saga.deadline {
            if deadline < now {
                judgement.reasons.push(StuckReason {
                    test: StuckTest::Age,
                    why: format!("past its deadline{}", elapsed_suffix(now, deadline)),
                    since: Some(deadline),
                });
            }
            return;
        }

        let (Some(sla), Some(started_at)) = (self.sla, saga.started_at) else {
            judgement.unknown.push(StuckTest::Age);
            return;
        };
        let end = started_at.saturating_add(sla);
        if end >= now {
            return;
        }

        if let (Some(limit), Some(moved_at)) = (self.no_progress, saga.moved_at())
            && moved_at.saturating_add(limit) >= now
        {
            judgement.slow = true;
        } else {
            judgement.reasons.push(StuckReason {
                test: StuckTest::Age,
                why: format!(
                    "past the SLA of {}{}",
                    coarse(sla),
                    elapsed_suffix(now, end)
                ),
                since: Some(end),
            });
        }
    }

    fn judge_progress(&self, saga: &Saga, now: Instant, judgement: &mut SagaJudgement) {
        let (Some(limit), Some(moved_at)) = (self.no_progress, saga.moved_at()) else {
            judgement.unknown.push(StuckTest::Progress);
            return;
        };
        let end = moved_at.saturating_add(limit);
        if end >= now {
            return;
        }

        let why = match now.since(moved_at) {
            Some(idle) => format!("no progress for {}", coarse(idle)),
            None => "no progress recorded".to_owned(),
        };
        judgement.reasons.push(StuckReason {
            test: StuckTest::Progress,
            why,
            since: Some(end),
        });
    }

    fn judge_state(&self, saga: &Saga, standing: SagaStatus, judgement: &mut SagaJudgement) {
        let Some(state) = &saga.state else {
            judgement.unknown.push(StuckTest::State);
            return;
        };

        let why = if standing == SagaStatus::CompensationFailed {
            format!("its compensation failed ({state}) and must be finished manually")
        } else if self.dead_end.contains(state) {
            format!("it won't leave {state} automatically")
        } else {
            return;
        };

        judgement.reasons.push(StuckReason {
            test: StuckTest::State,
            why,
            since: saga.updated_at,
        });
    }
}

/// ` for 2h`, or an empty string for an infinite time.
pub fn elapsed_suffix(now: Instant, since: Instant) -> String {
    match now.since(since) {
        Some(elapsed) => format!(" for {}", coarse(elapsed)),
        None => String::new(),
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::domain::saga::checkout;

    const NOW: Instant = Instant::from_unix_micros(1_796_040_000_000_000);

    fn ago(minutes: u64) -> Option<Instant> {
        Some(NOW.saturating_sub(Duration::from_secs(minutes * 60)))
    }

    fn saga(state: &str, started_at: Option<Instant>, updated_at: Option<Instant>) -> Saga {
        Saga {
            state: Some(state.to_owned()),
            started_at,
            updated_at,
            ..Saga::from_id("1")
        }
    }

    fn failed_tests(saga: &Saga) -> Vec<&'static str> {
        let judgement = checkout().judge(saga, NOW).unwrap();
        judgement
            .reasons
            .iter()
            .map(|reason| reason.test.name())
            .collect()
    }

    #[test]
    fn the_three_tests_are_independent() {
        // The SLA is 30 minutes, and 10 without progress are too many.
        assert_eq!(failed_tests(&saga("PAID", ago(20), ago(1))), [""; 0]);
        assert_eq!(failed_tests(&saga("PAID", ago(20), ago(11))), ["progress"]);
        assert_eq!(
            failed_tests(&saga("PAID", ago(40), ago(11))),
            ["age", "progress"]
        );
        assert_eq!(failed_tests(&saga("ON_HOLD", ago(20), ago(1))), ["state"]);
        assert_eq!(
            failed_tests(&saga("COMPENSATION_FAILED", ago(20), ago(1))),
            ["state"]
        );
        assert_eq!(
            failed_tests(&saga("ON_HOLD", ago(40), ago(20))),
            ["age", "progress", "state"]
        );
    }

    #[test]
    fn a_slow_saga_that_moves_is_not_stuck() {
        let slow = saga("PAID", ago(300), ago(1));
        let judgement = checkout().judge(&slow, NOW).unwrap();
        assert_eq!(
            (judgement.reasons.len(), judgement.slow, judgement.is_late()),
            (0, true, false)
        );

        // A time in `progress` overrides `updated_at`.
        let still = Saga {
            progress: ago(20).map(Instant::rfc3339),
            ..slow
        };
        assert_eq!(failed_tests(&still), ["age", "progress"]);
    }

    #[test]
    fn a_deadline_overrides_the_sla_and_applies_to_moving_sagas() {
        let late = Saga {
            deadline: ago(5),
            ..saga("PAID", ago(20), ago(1))
        };
        assert_eq!(failed_tests(&late), ["age"]);
        assert_eq!(checkout().judge(&late, NOW).unwrap().since(), ago(5));

        let patient = Saga {
            deadline: Some(Instant::Infinity),
            ..saga("PAID", ago(300), ago(1))
        };
        assert_eq!(failed_tests(&patient), [""; 0]);
    }

    #[test]
    fn a_test_without_data_is_unknown() {
        let unknown = |saga: &Saga| checkout().judge(saga, NOW).unwrap().unknown;
        assert_eq!(
            unknown(&saga("PAID", None, None)),
            [StuckTest::Age, StuckTest::Progress]
        );

        let bare = Saga {
            terminal: Some(false),
            ..Saga::from_id("1")
        };
        assert_eq!(
            unknown(&bare),
            [StuckTest::Age, StuckTest::Progress, StuckTest::State]
        );
        assert_eq!(checkout().judge(&Saga::from_id("1"), NOW), None);

        let without_limits = SagaDefinition {
            sla: None,
            no_progress: None,
            ..checkout()
        };
        let judgement = without_limits
            .judge(&saga("PAID", ago(300), ago(300)), NOW)
            .unwrap();
        assert_eq!(
            (judgement.reasons.len(), judgement.unknown),
            (0, vec![StuckTest::Age, StuckTest::Progress])
        );
    }

    #[test]
    fn a_finished_saga_is_never_stuck() {
        assert_eq!(
            checkout().judge(&saga("FAILED", ago(300), ago(300)), NOW),
            None
        );
    }
}
