//! The values of `--status`, which select dead letters.

use std::fmt;
use std::str::FromStr;

use strum::VariantArray;

use super::dead_letter_status::DeadLetterStatus;
use super::named_codes::normalize;
use super::status::RecoveryStatus;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum StatusFilter {
    /// Exactly the dead letters with this status.
    Is(DeadLetterStatus),
    Undecided,
    Open,
    Closed,
    /// Left open by the service after its message was requeued.
    Detached,
    /// The service's retry has damaged its message, and sent it.
    SentDamaged,
    /// Given up in the last day without a disposition. Gates count these, and no flag names them.
    UnexplainedGiveUp,
    Recorded(RecordedStatus),
}

/// A value that only stored plans and requests have, because the command line refuses it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RecordedStatus {
    Recovery(RecoveryStatus),
    ToDecide,
    NeedsADecision,
    Retry,
    HeldUntilDeploy,
    HeldByOperator,
    /// What `on-hold` means in a request without exact statuses: lasting holds and promotions.
    HeldIndefinitely,
    Replaced,
}

impl StatusFilter {
    pub const NEEDS_DECISION: Self = Self::Is(DeadLetterStatus::NeedsDecision);
    pub const WILL_BE_RETRIED: Self = Self::Is(DeadLetterStatus::WillBeRetried);
    pub const ON_HOLD: Self = Self::Is(DeadLetterStatus::OnHold);
    pub const PROMOTED: Self = Self::Is(DeadLetterStatus::Promoted);
    pub const REQUEUED: Self = Self::Is(DeadLetterStatus::Requeued);
    pub const GIVEN_UP: Self = Self::Is(DeadLetterStatus::GivenUp);

    /// The values that people can type.
    fn current() -> impl Iterator<Item = Self> {
        let statuses = DeadLetterStatus::VARIANTS.iter().copied().map(Self::Is);
        statuses.chain([
            Self::Undecided,
            Self::Open,
            Self::Closed,
            Self::Detached,
            Self::SentDamaged,
        ])
    }

    pub fn names() -> impl Iterator<Item = &'static str> {
        Self::current().map(Self::name)
    }

    /// The name, which the SQL macro `has_named_status` knows too.
    pub fn name(self) -> &'static str {
        match self {
            Self::Is(status) => status.name(),
            Self::Undecided => "undecided",
            Self::Open => "open",
            Self::Closed => "closed",
            Self::Detached => "detached",
            Self::SentDamaged => "sent-damaged",
            Self::UnexplainedGiveUp => "unexplained-give-up",
            Self::Recorded(recorded) => recorded.name(),
        }
    }

    /// The statuses of which it selects every dead letter.
    pub fn statuses(self) -> impl Iterator<Item = DeadLetterStatus> {
        let all = DeadLetterStatus::VARIANTS.iter().copied();
        all.filter(move |&status| match self {
            Self::Is(wanted) => status == wanted,
            Self::Undecided => status.is_undecided(),
            Self::Open => !status.is_closed(),
            Self::Closed => status.is_closed(),
            Self::Recorded(RecordedStatus::ToDecide | RecordedStatus::NeedsADecision) => {
                status == DeadLetterStatus::NeedsDecision
            }
            Self::Recorded(RecordedStatus::Retry) => status == DeadLetterStatus::WillBeRetried,
            _ => false,
        })
    }

    /// Whether it selects all dead letters that need a decision.
    pub fn means_undecided(self) -> bool {
        let mut statuses = self.statuses();
        statuses.any(|status| status == DeadLetterStatus::NeedsDecision)
    }

    /// Whether it asks for nothing but what people have held or promoted.
    pub fn names_stops(self) -> bool {
        match self {
            Self::Is(status) => status.is_postponed(),
            Self::Recorded(
                RecordedStatus::HeldByOperator
                | RecordedStatus::HeldIndefinitely
                | RecordedStatus::HeldUntilDeploy,
            ) => true,
            _ => false,
        }
    }

    pub fn recovery_status(self) -> Option<RecoveryStatus> {
        match self {
            Self::Recorded(RecordedStatus::Recovery(status)) => Some(status),
            _ => None,
        }
    }
}

impl RecordedStatus {
    fn name(self) -> &'static str {
        match self {
            Self::Recovery(_) => "recovery-status",
            Self::ToDecide => "to-decide",
            Self::NeedsADecision => "needs-a-decision",
            Self::Retry => "retry",
            Self::HeldUntilDeploy => "held-until-deploy",
            Self::HeldByOperator => "held-by-operator",
            Self::HeldIndefinitely => "held-indefinitely",
            Self::Replaced => "replaced",
        }
    }

    fn parse(text: &str) -> Option<Self> {
        let named = [
            Self::ToDecide,
            Self::NeedsADecision,
            Self::Retry,
            Self::HeldUntilDeploy,
            Self::HeldByOperator,
            Self::HeldIndefinitely,
            Self::Replaced,
        ];
        let found = named.into_iter().find(|it| is_spelling_of(it.name(), text));
        found.or_else(|| text.parse().ok().map(Self::Recovery))
    }

    /// Tells someone who has typed it what to write instead.
    pub fn advise(self) -> String {
        let advice = match self {
            Self::ToDecide | Self::NeedsADecision => "needs-decision",
            Self::Retry => "will-be-retried",
            Self::Recovery(RecoveryStatus::PENDING) => {
                "will-be-retried, or needs-decision for those without retries left"
            }
            Self::HeldUntilDeploy => "on-hold",
            Self::HeldByOperator | Self::HeldIndefinitely => "on-hold or promoted",
            Self::Recovery(RecoveryStatus::HELD) => {
                "on-hold for a person's holds, or needs-decision for those of the service"
            }
            Self::Replaced => "requeued, and pick those that have the field replaced_by",
            Self::Recovery(RecoveryStatus::RECOVERING | RecoveryStatus::RECOVERED) => "requeued",
            Self::Recovery(RecoveryStatus::GIVEN_UP) => "given-up",
            Self::Recovery(_) => return UnknownStatus.to_string(),
        };
        format!("use {advice}")
    }
}

/// Names match in any case and with any separators.
fn is_spelling_of(name: &str, text: &str) -> bool {
    normalize(name) == normalize(text.trim())
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("use one of {}", Vec::from_iter(StatusFilter::names()).join(", "))]
pub struct UnknownStatus;

impl fmt::Display for StatusFilter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.recovery_status() {
            Some(status) => status.fmt(f),
            None => f.pad(self.name()),
        }
    }
}

impl FromStr for StatusFilter {
    type Err = UnknownStatus;

    /// Parses a current or a recorded value. The command line refuses the latter.
    fn from_str(text: &str) -> Result<Self, UnknownStatus> {
        let current = Self::current().find(|it| is_spelling_of(it.name(), text));
        let recorded = || RecordedStatus::parse(text).map(Self::Recorded);
        current.or_else(recorded).ok_or(UnknownStatus)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> StatusFilter {
        text.parse().unwrap()
    }

    #[test]
    fn a_filter_is_printed_as_it_is_parsed() {
        for text in StatusFilter::names().chain(["held", "to-decide", "status-9"]) {
            assert_eq!(parse(text).to_string(), text);
        }
        assert_eq!(parse(" On hold"), StatusFilter::ON_HOLD);
    }

    #[test]
    fn every_status_is_either_open_or_closed() {
        let sets = [StatusFilter::Open, StatusFilter::Closed].into_iter();
        let statuses = Vec::from_iter(sets.flat_map(StatusFilter::statuses));
        assert_eq!(statuses, DeadLetterStatus::VARIANTS);
    }

    #[test]
    fn a_recorded_value_keeps_its_meaning_for_stops() {
        for (text, names_stops, means_undecided) in [
            ("held-by-operator", true, false),
            ("held-until-deploy", true, false),
            ("held", false, false),
            ("2", false, false),
            ("to-decide", false, true),
            ("retry", false, false),
        ] {
            assert_eq!(parse(text).names_stops(), names_stops, "{text}");
            assert_eq!(parse(text).means_undecided(), means_undecided, "{text}");
        }
    }

    #[test]
    fn an_unknown_name_lists_the_current_ones() {
        for text in ["all", "unexplained-give-up", "recovery-status", ""] {
            let error = text.parse::<StatusFilter>().unwrap_err().to_string();
            assert!(error.contains("given-up, undecided"), "{error}");
        }
    }
}
