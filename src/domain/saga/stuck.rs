//! Detects stuck sagas by three independent criteria: age, progress and state.
//!
//! A lost event leaves no error behind, so the criteria look for missing progress. A slow saga that
//! makes progress is not stuck.

use std::time::Duration;

use super::{Saga, SagaDefinition, SagaStatus};
use crate::base::duration::format_coarse;
use crate::base::instant::Instant;

/// The built-in invariant of a saga that is past its deadline, without the name of the saga.
pub const PAST_DEADLINE: &str = "past-deadline";
/// For how long after its SLA a saga goes unreported because it keeps changing. A saga that polls
/// never stops changing.
pub const MAX_EXCUSED_DELAY: Duration = Duration::from_hours(24);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum StuckCriterion {
    /// The saga is past its deadline. Without a deadline, it is past its SLA and is not known to
    /// make progress.
    Age,
    /// The saga has made no progress for too long.
    Progress,
    /// The saga is in a dead-end state, or its compensation failed.
    State,
}

impl StuckCriterion {
    pub const ALL: [Self; 3] = [Self::Age, Self::Progress, Self::State];

    /// The name used in machine-readable output and flags.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// A criterion by which a saga is stuck.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StuckReason {
    pub criterion: StuckCriterion,
    /// The finding, as a sentence without a full stop.
    pub why: String,
    pub since: Option<Instant>,
}

/// The results of the criteria for an unfinished saga.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SagaJudgement {
    /// Empty if the saga is not stuck by any criterion.
    pub reasons: Vec<StuckReason>,
    /// The saga is past its SLA, but still makes progress.
    pub is_slow: bool,
    /// The saga has been slow for more than [`MAX_EXCUSED_DELAY`]. It is then reported as stuck, but
    /// not repaired.
    pub is_endless: bool,
    /// The criteria for which the row lacks data.
    pub unknown_criteria: Vec<StuckCriterion>,
}

impl SagaJudgement {
    /// Whether the saga is stuck past its deadline or its SLA, and no progress excuses that.
    pub fn is_late(&self) -> bool {
        !self.is_endless
            && self
                .reasons
                .iter()
                .any(|reason| reason.criterion == StuckCriterion::Age)
    }

    /// The earliest time from which the saga is stuck by any criterion.
    pub fn stuck_since(&self) -> Option<Instant> {
        self.reasons.iter().filter_map(|reason| reason.since).min()
    }
}

impl SagaDefinition {
    /// Applies the criteria. Returns `None` unless the saga is known to be unfinished.
    pub fn judge(&self, saga: &Saga, now: Instant) -> Option<SagaJudgement> {
        let status = self.status(saga);
        if status.is_terminal() != Some(false) {
            return None;
        }

        let mut judgement = SagaJudgement::default();
        self.judge_age(saga, now, &mut judgement);
        self.judge_progress(saga, now, &mut judgement);
        self.judge_state(saga, status, &mut judgement);
        if self.is_library_saga() {
            super::library::judge(self, saga, now, &mut judgement);
        }

        // A recent change doesn't excuse a saga that is stuck for another reason.
        judgement.is_slow &= judgement.reasons.is_empty();
        Some(judgement)
    }

    fn judge_age(&self, saga: &Saga, now: Instant, judgement: &mut SagaJudgement) {
        if let Some(deadline) = saga.deadline {
            if deadline < now {
                judgement.reasons.push(StuckReason {
                    criterion: StuckCriterion::Age,
                    why: format!("past its deadline{}", elapsed_suffix(now, deadline)),
                    since: Some(deadline),
                });
            }
            return;
        }

        let (Some(sla), Some(started_at)) = (self.sla, saga.started_at) else {
            judgement.unknown_criteria.push(StuckCriterion::Age);
            return;
        };
        let sla_ends_at = started_at.saturating_add(sla);
        if sla_ends_at >= now {
            return;
        }

        if let (Some(limit), Some(last_progress_at)) =
            (self.no_progress_limit, saga.last_progress_at())
            && last_progress_at.saturating_add(limit) >= now
        {
            judgement.is_endless = sla_ends_at.saturating_add(MAX_EXCUSED_DELAY) < now;
            judgement.is_slow = !judgement.is_endless;
        }
        if !judgement.is_slow {
            judgement.reasons.push(StuckReason {
                criterion: StuckCriterion::Age,
                why: format!(
                    "overdue{} (the SLA is {})",
                    elapsed_suffix(now, sla_ends_at),
                    format_coarse(sla)
                ),
                since: Some(sla_ends_at),
            });
        }
    }

    fn judge_progress(&self, saga: &Saga, now: Instant, judgement: &mut SagaJudgement) {
        let (Some(limit), Some(last_progress_at)) =
            (self.no_progress_limit, saga.last_progress_at())
        else {
            judgement.unknown_criteria.push(StuckCriterion::Progress);
            return;
        };
        let stuck_from = last_progress_at.saturating_add(limit);
        if stuck_from >= now {
            return;
        }

        let why = match now.since(last_progress_at) {
            Some(idle) => format!("no progress for {}", format_coarse(idle)),
            None => "no progress recorded".to_owned(),
        };
        judgement.reasons.push(StuckReason {
            criterion: StuckCriterion::Progress,
            why,
            since: Some(stuck_from),
        });
    }

    fn judge_state(&self, saga: &Saga, status: SagaStatus, judgement: &mut SagaJudgement) {
        let Some(state) = &saga.state else {
            judgement.unknown_criteria.push(StuckCriterion::State);
            return;
        };

        let why = if status == SagaStatus::CompensationFailed {
            format!("its compensation failed ({state}), and the service won't retry it")
        } else if self.dead_end.contains(state) {
            format!("it won't leave {state} automatically")
        } else {
            return;
        };

        judgement.reasons.push(StuckReason {
            criterion: StuckCriterion::State,
            why,
            since: saga.updated_at,
        });
    }
}

/// Formats the time since `since` as ` for 2h`, or as an empty string if it is infinite.
pub fn elapsed_suffix(now: Instant, since: Instant) -> String {
    match now.since(since) {
        Some(elapsed) => format!(" for {}", format_coarse(elapsed)),
        None => String::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::saga::checkout_definition;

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

    fn criteria_met(saga: &Saga) -> Vec<&'static str> {
        let judgement = checkout_definition().judge(saga, NOW).unwrap();
        judgement
            .reasons
            .iter()
            .map(|reason| reason.criterion.name())
            .collect()
    }

    #[test]
    fn the_three_criteria_are_independent() {
        // The SLA is 30 minutes, and 10 without progress are too many.
        assert_eq!(criteria_met(&saga("PAID", ago(20), ago(1))), [""; 0]);
        assert_eq!(criteria_met(&saga("PAID", ago(20), ago(11))), ["progress"]);
        assert_eq!(
            criteria_met(&saga("PAID", ago(40), ago(11))),
            ["age", "progress"]
        );
        assert_eq!(criteria_met(&saga("ON_HOLD", ago(20), ago(1))), ["state"]);
        assert_eq!(
            criteria_met(&saga("COMPENSATION_FAILED", ago(20), ago(1))),
            ["state"]
        );
        assert_eq!(
            criteria_met(&saga("ON_HOLD", ago(40), ago(20))),
            ["age", "progress", "state"]
        );
    }

    #[test]
    fn progress_excuses_a_saga_for_a_day_but_always_prevents_its_repair() {
        assert_eq!(criteria_met(&saga("PAID", ago(1469), ago(1))), [""; 0]);

        let polling = saga("PAID", ago(1471), ago(1));
        assert_eq!(criteria_met(&polling), ["age"]);
        assert_eq!(checkout_definition().overdue_since(&polling, NOW), None);
    }

    #[test]
    fn a_saga_whose_compensation_has_just_failed_is_not_making_progress() {
        let failed = saga("COMPENSATION_FAILED", ago(300), ago(1));
        let judgement = checkout_definition().judge(&failed, NOW).unwrap();
        assert_eq!((judgement.reasons.len(), judgement.is_slow), (1, false));
    }

    #[test]
    fn a_slow_saga_that_moves_is_not_stuck() {
        let slow = saga("PAID", ago(300), ago(1));
        let judgement = checkout_definition().judge(&slow, NOW).unwrap();
        assert_eq!(
            (
                judgement.reasons.len(),
                judgement.is_slow,
                judgement.is_late()
            ),
            (0, true, false)
        );

        // A time in `progress` overrides `updated_at`.
        let idle = Saga {
            progress: ago(20).map(Instant::rfc3339),
            ..slow
        };
        assert_eq!(criteria_met(&idle), ["age", "progress"]);
    }

    #[test]
    fn a_deadline_overrides_the_sla_and_applies_to_moving_sagas() {
        let late = Saga {
            deadline: ago(5),
            ..saga("PAID", ago(20), ago(1))
        };
        assert_eq!(criteria_met(&late), ["age"]);
        assert_eq!(
            checkout_definition()
                .judge(&late, NOW)
                .unwrap()
                .stuck_since(),
            ago(5)
        );

        let without_end = Saga {
            deadline: Some(Instant::Infinity),
            ..saga("PAID", ago(300), ago(1))
        };
        assert_eq!(criteria_met(&without_end), [""; 0]);
    }

    #[test]
    fn a_criterion_without_data_is_unknown() {
        let unknown = |saga: &Saga| {
            checkout_definition()
                .judge(saga, NOW)
                .unwrap()
                .unknown_criteria
        };
        assert_eq!(
            unknown(&saga("PAID", None, None)),
            [StuckCriterion::Age, StuckCriterion::Progress]
        );

        let bare = Saga {
            terminal: Some(false),
            ..Saga::from_id("1")
        };
        assert_eq!(
            unknown(&bare),
            [
                StuckCriterion::Age,
                StuckCriterion::Progress,
                StuckCriterion::State
            ]
        );
        assert_eq!(checkout_definition().judge(&Saga::from_id("1"), NOW), None);

        let without_limits = SagaDefinition {
            sla: None,
            no_progress_limit: None,
            ..checkout_definition()
        };
        let judgement = without_limits
            .judge(&saga("PAID", ago(300), ago(300)), NOW)
            .unwrap();
        assert_eq!(
            (judgement.reasons.len(), judgement.unknown_criteria),
            (0, vec![StuckCriterion::Age, StuckCriterion::Progress])
        );
    }

    #[test]
    fn a_finished_saga_is_never_stuck() {
        assert_eq!(
            checkout_definition().judge(&saga("FAILED", ago(300), ago(300)), NOW),
            None
        );
    }
}
