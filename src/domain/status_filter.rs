//! The values of `--status`, which select dead letters.

use std::fmt;
use std::str::FromStr;

use super::named_codes::{UnknownName, normalize};
use super::status::RecoveryStatus;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum StatusFilter {
    /// The service's own `recovery_status`.
    Stored(RecoveryStatus),

    // The states that screens show, as in `DeadLetterState`.
    /// Also selects those that are held until a deploy, as it did before they had a state.
    NeedsDecision,
    /// Only those that need a decision.
    ToDecide,
    WillBeRetried,
    HeldUntilDeploy,
    /// On hold or promoted.
    OnHold,
    Promoted,
    Requeued,
    Replaced,
    /// The stored status has this name too, so it also selects replaced dead letters that have it.
    GivenUp,

    /// Requeued, replaced or given up.
    Closed,
    /// Not recovered, not given up, and not held by an operator.
    Undecided,
    /// On hold, or replaced and stored in the same way.
    HeldByOperator,
    /// Left open by the service after its message was requeued.
    Detached,
    /// The service's retry has damaged its message, and sent it.
    SentDamaged,
}

/// The first name of a value is the one that is printed.
const NAMES: [(&str, StatusFilter); 20] = [
    ("pending", StatusFilter::Stored(RecoveryStatus::PENDING)),
    (
        "recovering",
        StatusFilter::Stored(RecoveryStatus::RECOVERING),
    ),
    ("held", StatusFilter::Stored(RecoveryStatus::HELD)),
    ("recovered", StatusFilter::Stored(RecoveryStatus::RECOVERED)),
    ("given-up", StatusFilter::GivenUp),
    ("undecided", StatusFilter::Undecided),
    ("needs-decision", StatusFilter::NeedsDecision),
    ("to-decide", StatusFilter::ToDecide),
    ("held-until-deploy", StatusFilter::HeldUntilDeploy),
    ("held-by-operator", StatusFilter::HeldByOperator),
    ("on-hold", StatusFilter::OnHold),
    ("promoted", StatusFilter::Promoted),
    ("replaced", StatusFilter::Replaced),
    ("detached", StatusFilter::Detached),
    ("requeued", StatusFilter::Requeued),
    ("will-be-retried", StatusFilter::WillBeRetried),
    ("sent-damaged", StatusFilter::SentDamaged),
    ("closed", StatusFilter::Closed),
    // The spellings of the STATUS column.
    ("needs-a-decision", StatusFilter::NeedsDecision),
    ("retry", StatusFilter::WillBeRetried),
];

impl StatusFilter {
    /// Together, these select the dead letters that aren't closed.
    pub const OPEN: [Self; 3] = [Self::NeedsDecision, Self::WillBeRetried, Self::OnHold];

    pub fn names() -> impl Iterator<Item = &'static str> {
        NAMES.iter().map(|(name, _)| *name)
    }

    fn name(self) -> Option<&'static str> {
        let entry = NAMES.iter().find(|(_, filter)| *filter == self);
        entry.map(|(name, _)| *name)
    }

    /// Whether it asks for dead letters that nobody has decided about. It can still match one that
    /// is held until the next deploy, because that is stored like the service's own hold.
    pub fn means_undecided(self) -> bool {
        matches!(self, Self::Undecided | Self::NeedsDecision | Self::ToDecide)
    }

    /// Whether it asks for nothing but what people have held or promoted.
    pub fn names_stops(self) -> bool {
        matches!(
            self,
            Self::OnHold | Self::Promoted | Self::HeldByOperator | Self::HeldUntilDeploy
        )
    }

    /// Whether it can select dead letters that an operator has put on hold.
    pub fn includes_holds(self) -> bool {
        self == Self::Stored(RecoveryStatus::HELD)
            || matches!(
                self,
                Self::OnHold | Self::HeldByOperator | Self::HeldUntilDeploy
            )
    }

    /// The status that selects exactly the dead letters that need a decision.
    pub fn for_decisions(has_holds_until_deploy: bool) -> Self {
        if has_holds_until_deploy {
            Self::ToDecide
        } else {
            Self::NeedsDecision
        }
    }

    /// The stored status that this selects, if any.
    pub fn stored_status(self) -> Option<RecoveryStatus> {
        match self {
            Self::Stored(status) => Some(status),
            Self::GivenUp => Some(RecoveryStatus::GIVEN_UP),
            _ => None,
        }
    }

    /// What else this selects, in the words of the SQL macro `has_named_status`.
    pub fn sql_names(self) -> Vec<&'static str> {
        let states: &[Self] = match self {
            Self::Stored(_) => &[],
            Self::Closed => &[Self::Requeued, Self::Replaced, Self::GivenUp],
            Self::OnHold => &[Self::OnHold, Self::Promoted],
            Self::NeedsDecision => &[Self::NeedsDecision, Self::HeldUntilDeploy],
            Self::ToDecide => &[Self::NeedsDecision],
            _ => &[self],
        };
        states.iter().copied().filter_map(Self::name).collect()
    }
}

impl fmt::Display for StatusFilter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.name(), self) {
            (None, Self::Stored(status)) => f.pad(&format!("status-{}", status.as_i32())),
            (name, _) => f.pad(name.unwrap_or_default()),
        }
    }
}

impl FromStr for StatusFilter {
    type Err = UnknownName;

    /// Parses a name in any case and with any separators, or the number of a stored status.
    fn from_str(text: &str) -> Result<Self, UnknownName> {
        let wanted = normalize(text.trim());
        if let Some((_, filter)) = NAMES.iter().find(|(name, _)| normalize(name) == wanted) {
            return Ok(*filter);
        }

        text.parse()
            .map(Self::Stored)
            .map_err(|error: UnknownName| error.with_names(Self::names()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_filter_is_printed_as_it_is_parsed() {
        let numbers = ["2", "4", "9"];
        for text in StatusFilter::names().chain(numbers) {
            let filter: StatusFilter = text.parse().unwrap();
            assert_eq!(filter.to_string().parse(), Ok(filter), "{text}");
        }

        assert_eq!("Needs a decision".parse(), Ok(StatusFilter::NeedsDecision));
        assert_eq!(
            "4".parse(),
            Ok(StatusFilter::Stored(RecoveryStatus::GIVEN_UP))
        );
    }

    #[test]
    fn an_unknown_name_lists_all_names() {
        let error = "open".parse::<StatusFilter>().unwrap_err().to_string();
        assert!(error.contains("given-up, undecided"), "{error}");
    }
}
