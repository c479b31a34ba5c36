//! The states in which a change has nothing to do for a row, because the row is closed or already
//! as requested.
//!
//! A filter leaves such rows out. They accumulate over time, so a recurring job would otherwise
//! reach its limits, or fail because it changed nothing.

use super::status::RecoveryStatus;
use super::status_filter::StatusFilter;
use crate::base::sentences::list_in_prose;

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum NoOp {
    Recovered,
    /// A newer dead letter stands for the message, or did until the message ran.
    Replaced,
    /// Given up by an operator or by the service.
    GivenUp,
    GivenUpByOperator,
    GivenUpByService,
    /// The dead letter's message is back in its work table.
    Requeued,
    /// An operator has put it on hold. A promoted one is held too, but only until its replay.
    OnHold,
    /// Held until an operator decides, and not merely reserved for an operation.
    HeldByOperator,
    /// Held in the way that the service holds a dead letter.
    HeldByService,
    NotHeld,
    Parked,
    NotParked,
    NotLeased,
}

impl NoOp {
    /// The closed states of a dead letter. `--override-disposition` reopens those that were given
    /// up.
    pub fn closed_states(override_disposition: bool) -> Vec<Self> {
        if override_disposition {
            vec![Self::Recovered, Self::Replaced]
        } else {
            vec![Self::Recovered, Self::Replaced, Self::GivenUp]
        }
    }

    /// The name that the SQL queries use.
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// Whether `--status` explicitly selects dead letters in this state. They are then kept, so
    /// that each one is either changed or refused with a reason.
    pub fn is_selected_by(self, statuses: &[StatusFilter]) -> bool {
        let has_any = |wanted: &[_]| wanted.iter().any(|status| statuses.contains(status));

        match self {
            Self::Recovered => has_any(&[
                StatusFilter::Stored(RecoveryStatus::RECOVERED),
                StatusFilter::Requeued,
            ]),
            Self::GivenUp | Self::GivenUpByService => statuses
                .iter()
                .any(|status| status.stored_status() == Some(RecoveryStatus::GIVEN_UP)),
            Self::Requeued => has_any(&[
                StatusFilter::Stored(RecoveryStatus::RECOVERING),
                StatusFilter::Detached,
                StatusFilter::Requeued,
            ]),
            Self::HeldByOperator => has_any(&[StatusFilter::Promoted]),
            _ => false,
        }
    }

    /// The state as an adjective.
    pub fn adjective(self) -> &'static str {
        match self {
            Self::Recovered => "recovered",
            Self::Replaced => "replaced",
            Self::GivenUp => "given up",
            Self::GivenUpByOperator => "already given up",
            Self::GivenUpByService => "already given up by the service",
            Self::Requeued => "already requeued",
            Self::HeldByOperator | Self::HeldByService => "already on hold",
            Self::OnHold => "on hold",
            Self::NotHeld => "not held",
            Self::Parked => "already parked",
            Self::NotParked => "not parked",
            Self::NotLeased => "not leased",
        }
    }
}

/// The matches of a filter that a change leaves out, counted by state.
#[derive(Clone, Debug, Default)]
pub struct NoOpCounts(pub Vec<(NoOp, u64)>);

impl NoOpCounts {
    pub fn total(&self) -> u64 {
        self.0.iter().map(|(_, count)| count).sum()
    }

    pub fn count(&self, wanted: NoOp) -> u64 {
        let mut counts = self.0.iter();
        counts
            .find(|(state, _)| *state == wanted)
            .map_or(0, |(_, count)| *count)
    }

    /// Describes the ignored matches in one sentence, if there are any.
    pub fn describe(&self) -> Option<String> {
        let part = |(position, &(state, count)): (usize, &(NoOp, u64))| {
            let matches = match (position, count) {
                (0, 1) => "match that is",
                (0, _) => "matches that are",
                (_, 1) => "that is",
                (_, _) => "that are",
            };
            format!("{count} {matches} {}", state.adjective())
        };
        let parts: Vec<String> = self.0.iter().enumerate().map(part).collect();
        let sentence = format!("Ignoring {}.", list_in_prose(&parts));

        match self.0[..] {
            [] => None,
            [(NoOp::GivenUp, _)] => Some(format!("{sentence} See --override-disposition.")),
            [(NoOp::OnHold, _)] => Some(format!("{sentence} See --status on-hold.")),
            _ => Some(sentence),
        }
    }
}
