//! The states in which a change has nothing to do for a row, because the row is closed or already
//! as requested.
//!
//! A filter leaves such rows out. They accumulate over time, so a recurring job would otherwise
//! reach its limits, or fail because it changed nothing.

use std::collections::BTreeSet;

use super::postponement::{INCLUDE_POSTPONED, PostponedMatches};
use super::status::RecoveryStatus;
use super::status_filter::StatusFilter;
use crate::base::sentences::list_in_prose;
use crate::base::text::counted;

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum NoOp {
    Recovered,
    /// A newer dead letter stands for the message, or did until the message ran.
    Replaced,
    /// A corrected copy has taken its place.
    Edited,
    /// Given up by an operator or by the service.
    GivenUp,
    GivenUpByOperator,
    GivenUpByService,
    /// The dead letter's message is back in its work table.
    Requeued,
    /// The service has been asked to requeue its message, and has yet to do so.
    HandedOver,
    /// This operator has put it on hold.
    HeldByOperator,
    NotHeld,
    /// This operator has parked it indefinitely.
    Parked,
    NotParked,
    NotLeased,
    /// A replay releases it when its wave has come.
    InWave,
    /// Nothing is known to be wrong with it, because no instance has attempted it.
    NotAttempted,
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
        let has = |status| statuses.contains(&status);
        let has_stored = |stored| {
            statuses
                .iter()
                .any(|it| it.recovery_status() == Some(stored))
        };

        match self {
            Self::Recovered => has(StatusFilter::REQUEUED) || has_stored(RecoveryStatus::RECOVERED),
            Self::GivenUp | Self::GivenUpByService => {
                has(StatusFilter::GIVEN_UP) || has_stored(RecoveryStatus::GIVEN_UP)
            }
            Self::Requeued => {
                has(StatusFilter::REQUEUED)
                    || has(StatusFilter::Detached)
                    || has_stored(RecoveryStatus::RECOVERING)
            }
            _ => false,
        }
    }

    /// The state as an adjective.
    pub fn adjective(self) -> &'static str {
        match self {
            Self::Recovered => "recovered",
            Self::Replaced => "replaced",
            Self::Edited => "replaced by an edited copy",
            Self::GivenUp => "given up",
            Self::GivenUpByOperator => "already given up",
            Self::GivenUpByService => "already given up by the service",
            Self::Requeued => "already requeued",
            Self::HandedOver => "already handed to the service",
            Self::HeldByOperator => "already on hold",
            Self::NotHeld => "not held",
            Self::Parked => "already parked",
            Self::NotParked => "not parked",
            Self::InWave => "waiting for a later wave of a replay",
            Self::NotLeased => "not leased",
            Self::NotAttempted => "not attempted yet",
        }
    }
}

/// How many people a note names.
const MAX_NAMED_POSTPONERS: usize = 3;

/// The matches of a filter that a change leaves out.
#[derive(Clone, Debug, Default)]
pub struct NoOpCounts {
    pub by_state: Vec<(NoOp, u64)>,
    /// Those that someone has postponed, the largest group first.
    pub postponed: Vec<PostponedMatches>,
    /// Whether they are the followers of promoted messages.
    pub are_followers: bool,
}

impl NoOpCounts {
    pub fn total(&self) -> u64 {
        self.by_state.iter().map(|(_, count)| count).sum::<u64>() + self.postponed_count()
    }

    pub fn postponed_count(&self) -> u64 {
        self.postponed.iter().map(|group| group.count).sum()
    }

    /// Whether any are left out because a person has held, parked or promoted them.
    pub fn has_stops(&self) -> bool {
        self.postponed.iter().any(|group| group.kind.is_stop())
    }

    pub fn count(&self, wanted: NoOp) -> u64 {
        let mut counts = self.by_state.iter();
        counts
            .find(|(state, _)| *state == wanted)
            .map_or(0, |(_, count)| *count)
    }

    /// Describes the matches that are left out, with a note for each kind of reason.
    pub fn describe(&self) -> Vec<String> {
        let notes = [self.describe_states(), self.describe_postponed()];
        notes.into_iter().flatten().collect()
    }

    fn describe_states(&self) -> Option<String> {
        let part = |(position, &(state, count)): (usize, &(NoOp, u64))| {
            let matches = match (position, count) {
                (0, 1) => "match that is",
                (0, _) => "matches that are",
                (_, 1) => "that is",
                (_, _) => "that are",
            };
            format!("{count} {matches} {}", state.adjective())
        };
        let parts: Vec<String> = self.by_state.iter().enumerate().map(part).collect();
        let sentence = format!("Ignoring {}.", list_in_prose(&parts));

        match self.by_state[..] {
            [] => None,
            [(NoOp::GivenUp, _)] => Some(format!("{sentence} See --override-disposition.")),
            [(NoOp::NotAttempted, _)] => Some(format!("{sentence} See --min-attempts 0.")),
            _ => Some(sentence),
        }
    }

    fn describe_postponed(&self) -> Option<String> {
        let (one, many, consequence) = if self.are_followers {
            let risk = " Followers that stay may run before the promoted messages are replayed.";
            ("follower", "followers", risk)
        } else {
            ("match", "matches", "")
        };

        let mut parts = Vec::new();
        let mut unnamed_count = self.postponed_count();
        for group in self.postponed.iter().take(MAX_NAMED_POSTPONERS) {
            let matches = if parts.is_empty() {
                counted(group.count, one, many)
            } else {
                group.count.to_string()
            };
            parts.push(format!("{matches} that {}", group.describe()));
            unnamed_count -= group.count;
        }
        if unnamed_count > 0 {
            parts.push(format!("{unnamed_count} that others have postponed"));
        }

        let flags = self.postponed.iter().map(|group| {
            if self.are_followers {
                INCLUDE_POSTPONED
            } else {
                group.kind.selecting_flag()
            }
        });
        let flags = Vec::from_iter(BTreeSet::from_iter(flags));
        (!parts.is_empty()).then(|| {
            format!(
                "Leaving out {}.{consequence} See {}.",
                list_in_prose(&parts),
                list_in_prose(&flags)
            )
        })
    }
}
