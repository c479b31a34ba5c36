//! Sorts lanes by what they mean for an operator.

use super::cause::{UnclaimedReason, WaitCause};
use super::circumstances::RowFacts;
use super::lane::LaneStatus;
use crate::domain::tables::WorkTable;

/// The state of a lane as people see it, worst first.
///
/// [`LaneStatus`] says whether rows can be claimed. This also says whether anyone has to act.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum LaneCondition {
    /// The lane won't continue without an operator.
    Stuck,
    /// One message won't run without an operator, but the others overtake it.
    StuckButBypassed,
    /// The head blocks its followers until a known event, such as its next attempt.
    Blocked,
    /// The lane could not be examined within the timeout.
    Unknown,
    /// One message waits for its time, and the others overtake it.
    Bypassed,
    /// Nothing blocks the lane, but a message has waited longer than usual.
    Delayed,
    /// A live instance is processing the head.
    Working,
    Flowing,
}

impl LaneCondition {
    pub(super) fn of(status: LaneStatus, subject: Option<&(RowFacts, WaitCause)>) -> Self {
        let Some((facts, cause)) = subject else {
            return match status {
                LaneStatus::Unknown => Self::Unknown,
                _ => Self::Flowing,
            };
        };

        match status {
            LaneStatus::Blocked if cause.is_stalled() => Self::Stuck,
            LaneStatus::Blocked if matches!(cause, WaitCause::LiveLease { .. }) => Self::Working,
            LaneStatus::Blocked if matches!(cause, WaitCause::LateLease { .. }) => Self::Delayed,
            LaneStatus::Blocked => Self::Blocked,
            LaneStatus::Stalled if is_bypassed(facts, cause) => Self::StuckButBypassed,
            LaneStatus::Stalled => Self::Stuck,
            LaneStatus::Waiting if is_bypassed(facts, cause) => Self::Bypassed,
            LaneStatus::Waiting => Self::Delayed,
            LaneStatus::Moving | LaneStatus::Unknown => Self::Flowing,
        }
    }

    pub fn is_stuck(self) -> bool {
        matches!(self, Self::Stuck | Self::StuckButBypassed)
    }

    pub fn is_healthy(self) -> bool {
        matches!(self, Self::Working | Self::Flowing)
    }
}

/// Whether later messages overtake this one. None do if the whole service claims nothing.
fn is_bypassed(facts: &RowFacts, cause: &WaitCause) -> bool {
    let is_service_wide = matches!(
        cause,
        WaitCause::Unclaimed(UnclaimedReason::AllIdle | UnclaimedReason::NoValidMap)
    );
    let can_be_passed = facts.row.table == WorkTable::Inbox || facts.row.lets_followers_pass;
    can_be_passed && cause.is_skipped_by_claims() && !is_service_wide
}
