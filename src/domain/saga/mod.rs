//! Sagas: their configured definition and their progress.
//!
//! A service keeps sagas in its own tables, so everything comes from a query, which is configured
//! or built in. Only the id column is required, and whatever depends on a missing column is
//! unknown.

pub mod activity;
pub mod aftermath;
pub mod call;
pub mod closed;
pub mod ledger;
pub mod library;
pub mod money;
pub mod need;
pub mod probed;
pub mod repair;
pub mod report;
pub mod row;
pub mod steps;
pub mod stuck;

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use self::call::{SagaCall, SagaProbe};
use super::invariant::{Invariant, RepairPolicy};
use crate::base::json_path::WhereClause;

pub use self::row::{Saga, SagaQueryRow};

pub const DEFAULT_QUIET_PERIOD: Duration = Duration::from_secs(3600);

/// The kind and id of a saga.
pub type SagaKey = (String, String);

/// A kind of saga, as `[saga.NAME]` of the configuration defines it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SagaDefinition {
    pub name: String,
    /// The query that returns one row per saga. For the library's sagas, it is empty until their
    /// tables are found.
    pub query: String,
    /// The timeout of each query. `None` uses the general statement timeout.
    pub timeout: Option<Duration>,
    /// The states in which a job may repair a saga.
    pub running: Vec<String>,
    /// The states in which a saga has ended.
    pub terminal: Vec<String>,
    /// The terminal states that mean success. Empty if that is unknown.
    pub succeeded: Vec<String>,
    /// The terminal states that don't say whether the saga succeeded.
    pub inconclusive: Vec<String>,
    /// The states in which compensation is under way.
    pub compensating: Vec<String>,
    /// The states in which compensation failed. They are not terminal, because work remains.
    pub compensation_failed: Vec<String>,
    /// Non-terminal states that a saga never leaves without an operator's help.
    pub dead_end: Vec<String>,
    /// How long a saga may take from its start, if its row has no deadline.
    pub sla: Option<Duration>,
    /// How long a saga may go without progress.
    pub no_progress_limit: Option<Duration>,
    /// How to find a saga's messages, if that is possible.
    pub messages: Option<SagaMessageMatch>,
    /// The query that returns a saga's steps. `$1` is the saga's id.
    pub steps_query: Option<String>,
    /// The steps of a successful saga, in order.
    pub expected_steps: Vec<String>,
    /// The probes that ask each participant whether its effect exists.
    pub probes: Vec<SagaProbe>,
    /// How to repair an overdue saga. `None` uses the policy of the invariants that it violates.
    pub repair: Option<RepairPolicy>,
    /// How long a saga is left alone after its deadline, and how long a repair may take to show its
    /// effect.
    pub settle_time: Duration,
    /// How long a saga must have been quiet before a job compensates it. Zero turns that off.
    pub quiet_period: Duration,
    /// The call that undoes a saga.
    pub compensate: Option<SagaCall>,
    /// The call that finishes a saga successfully.
    pub complete: Option<SagaCall>,
}

/// The way to find the messages that belong to a saga.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SagaMessageMatch {
    /// Messages whose stream id is the saga's id.
    Stream,
    /// Messages with the saga's id at this path, which is `payload` or `metadata` and further keys.
    Path(Vec<String>),
    /// Messages in the stream of one of the library's sagas, or in the stream of one of its items.
    Items,
}

impl FromStr for SagaMessageMatch {
    type Err = String;

    /// Parses `stream`, or a path that begins with `payload` or `metadata`, written as for
    /// `--where`.
    fn from_str(text: &str) -> Result<Self, String> {
        if text == "stream" {
            return Ok(Self::Stream);
        }

        let hint = "expected `stream` or a path such as `payload.SagaId`";
        let clause: WhereClause = format!("{text}=").parse().map_err(|_| hint.to_owned())?;
        match clause.path.as_slice() {
            [part, _, ..]
                if ["payload", "metadata"].contains(&part.as_str()) && clause.value.is_empty() =>
            {
                Ok(Self::Path(clause.path))
            }
            _ => Err(hint.to_owned()),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum SagaStatus {
    Running,
    Compensating,
    /// The compensation failed, and work remains.
    CompensationFailed,
    Succeeded,
    Failed,
    /// Ended with an unknown outcome.
    Ended,
    /// Neither the state nor the `terminal` column says whether the saga has ended.
    Unknown,
}

impl SagaStatus {
    pub const ALL: [Self; 7] = [
        Self::Running,
        Self::Compensating,
        Self::CompensationFailed,
        Self::Succeeded,
        Self::Failed,
        Self::Ended,
        Self::Unknown,
    ];

    /// The name used in machine-readable output and flags.
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// The words for people.
    pub const fn label(self) -> &'static str {
        match self {
            Self::Running => "running",
            Self::Compensating => "compensating",
            Self::CompensationFailed => "failed to compensate",
            Self::Succeeded => "succeeded",
            Self::Failed => "failed",
            Self::Ended => "ended",
            Self::Unknown => "unknown",
        }
    }

    /// Whether the saga has ended, or `None` if that is not known.
    pub const fn is_terminal(self) -> Option<bool> {
        match self {
            Self::Running | Self::Compensating | Self::CompensationFailed => Some(false),
            Self::Succeeded | Self::Failed | Self::Ended => Some(true),
            Self::Unknown => None,
        }
    }
}

impl fmt::Display for SagaStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// A saga's state that the configuration doesn't have. It is `None` if the row has no state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct UnlistedState<'s>(pub Option<&'s str>);

impl UnlistedState<'_> {
    /// Why the saga needs a decision, as a clause.
    pub fn explain(self) -> String {
        format!("the configuration doesn't list {self}")
    }
}

impl fmt::Display for UnlistedState<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Some(state) => write!(f, "the state {state}"),
            None => f.write_str("a null state"),
        }
    }
}

impl SagaDefinition {
    /// Whether a probe is an external command, which may need keys that not everyone has.
    pub fn has_probe_commands(&self) -> bool {
        self.probes
            .iter()
            .any(|probe| matches!(probe.call.callee, call::SagaCallee::Command(_)))
    }

    /// Whether `reconcile --apply` may compensate these sagas, by their own policy or by that of
    /// one of these invariants.
    pub fn may_be_compensated_by_job(&self, invariants: &[Invariant]) -> bool {
        let own = invariants.iter();
        let own = own.filter(|invariant| invariant.saga.as_ref() == Some(&self.name));
        let mut policies = own.map(|invariant| invariant.repair).chain(self.repair);
        self.compensate.is_some() && policies.any(|policy| policy != RepairPolicy::Human)
    }

    /// Whether it names states, but not the running ones. A job would then take a state that a deploy
    /// has added or renamed for an unfinished one.
    pub fn lacks_running_states(&self) -> bool {
        let lists = [
            &self.terminal,
            &self.compensating,
            &self.compensation_failed,
            &self.dead_end,
        ];
        let names_states = lists.iter().any(|states| !states.is_empty());
        names_states && self.running.is_empty() && !self.is_library_saga()
    }

    /// Says which state a saga is in if `running` is set and no list has that state. A deploy may
    /// have renamed a final state, so such a saga must not be taken for an unfinished one.
    pub fn find_unlisted_state<'s>(&self, saga: &'s Saga) -> Option<UnlistedState<'s>> {
        let lists = [
            &self.running,
            &self.terminal,
            &self.compensating,
            &self.compensation_failed,
            &self.dead_end,
        ];
        let mut listed = lists.into_iter().flatten();
        let is_listed = listed.any(|state| Some(state) == saga.state.as_ref());
        (!self.running.is_empty() && !is_listed).then_some(UnlistedState(saga.state.as_deref()))
    }

    /// Classifies a saga.
    ///
    /// The row's `terminal` column overrides the list of terminal states, but a failed compensation
    /// is never terminal.
    pub fn status(&self, saga: &Saga) -> SagaStatus {
        let state = saga.state.as_deref();
        let is_in = |states: &[String]| {
            state.is_some_and(|state| states.iter().any(|listed| listed == state))
        };
        if is_in(&self.compensation_failed) {
            return SagaStatus::CompensationFailed;
        }

        let is_listed_as_terminal = if state.is_none() || self.terminal.is_empty() {
            None
        } else {
            Some(is_in(&self.terminal))
        };
        match saga.terminal.or(is_listed_as_terminal) {
            Some(true) if is_in(&self.succeeded) => SagaStatus::Succeeded,
            Some(true) if self.succeeded.is_empty() || state.is_none() => SagaStatus::Ended,
            Some(true) if is_in(&self.inconclusive) => SagaStatus::Ended,
            Some(true) => SagaStatus::Failed,
            _ if is_in(&self.compensating) => SagaStatus::Compensating,
            Some(false) => SagaStatus::Running,
            None => SagaStatus::Unknown,
        }
    }
}

/// An example definition for tests.
#[cfg(test)]
pub(super) fn checkout_definition() -> SagaDefinition {
    let states = |names: &[&str]| names.iter().map(|&name| name.to_owned()).collect();
    SagaDefinition {
        name: "checkout".to_owned(),
        query: String::new(),
        timeout: None,
        running: states(&["PAID"]),
        terminal: states(&["COMPLETED", "FAILED"]),
        succeeded: states(&["COMPLETED"]),
        inconclusive: Vec::new(),
        compensating: states(&["COMPENSATING"]),
        compensation_failed: states(&["COMPENSATION_FAILED"]),
        dead_end: states(&["ON_HOLD"]),
        sla: Some(Duration::from_secs(1_800)),
        no_progress_limit: Some(Duration::from_secs(600)),
        messages: None,
        steps_query: None,
        expected_steps: Vec::new(),
        probes: Vec::new(),
        repair: None,
        settle_time: Duration::ZERO,
        quiet_period: Duration::ZERO,
        compensate: None,
        complete: None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn saga(state: Option<&str>, terminal: Option<bool>) -> Saga {
        Saga {
            state: state.map(str::to_owned),
            terminal,
            ..Saga::from_id("1")
        }
    }

    #[test]
    fn the_status_follows_from_the_state_and_the_terminal_column() {
        let checkout = checkout_definition();
        for (state, terminal, expected) in [
            (Some("PAID"), None, SagaStatus::Running),
            (Some("COMPLETED"), None, SagaStatus::Succeeded),
            (Some("FAILED"), None, SagaStatus::Failed),
            (Some("COMPENSATING"), None, SagaStatus::Compensating),
            (
                Some("COMPENSATION_FAILED"),
                None,
                SagaStatus::CompensationFailed,
            ),
            (
                Some("COMPENSATION_FAILED"),
                Some(true),
                SagaStatus::CompensationFailed,
            ),
            (Some("CANCELLED"), Some(true), SagaStatus::Failed),
            (Some("FAILED"), Some(false), SagaStatus::Running),
            (None, Some(true), SagaStatus::Ended),
            (None, Some(false), SagaStatus::Running),
            (None, None, SagaStatus::Unknown),
        ] {
            assert_eq!(
                checkout.status(&saga(state, terminal)),
                expected,
                "{state:?} {terminal:?}"
            );
        }
    }

    #[test]
    fn without_terminal_states_an_end_is_not_guessed() {
        let without_terminal_states = SagaDefinition {
            terminal: Vec::new(),
            succeeded: Vec::new(),
            ..checkout_definition()
        };
        assert_eq!(
            without_terminal_states.status(&saga(Some("COMPLETED"), None)),
            SagaStatus::Unknown
        );
        assert_eq!(
            without_terminal_states.status(&saga(Some("COMPENSATING"), None)),
            SagaStatus::Compensating
        );
        assert_eq!(
            without_terminal_states.status(&saga(Some("COMPLETED"), Some(true))),
            SagaStatus::Ended
        );
    }

    #[test]
    fn a_state_is_unlisted_only_if_the_running_ones_are_listed() {
        let listing = SagaDefinition {
            running: vec!["PAID".to_owned()],
            ..checkout_definition()
        };
        let not_listing = SagaDefinition {
            running: Vec::new(),
            ..checkout_definition()
        };
        for (state, terminal, is_unlisted) in [
            (Some("PAID"), None, false),
            (Some("FAILED"), None, false),
            (Some("COMPENSATING"), None, false),
            (Some("COMPENSATION_FAILED"), None, false),
            (Some("ON_HOLD"), None, false),
            (Some("paid"), None, true),
            (Some("FULFILLED"), Some(true), true),
            (None, Some(false), true),
        ] {
            let saga = saga(state, terminal);
            let found = listing.find_unlisted_state(&saga);
            assert_eq!(found.is_some(), is_unlisted, "{state:?}");
            assert_eq!(not_listing.find_unlisted_state(&saga), None);
        }
    }

    #[test]
    fn messages_are_matched_by_stream_or_by_path() {
        assert_eq!("stream".parse(), Ok(SagaMessageMatch::Stream));

        let path = |keys: &[&str]| {
            SagaMessageMatch::Path(keys.iter().map(|&key| key.to_owned()).collect())
        };
        assert_eq!("payload.SagaId".parse(), Ok(path(&["payload", "SagaId"])));
        assert_eq!(
            "metadata.\"saga.id\"".parse(),
            Ok(path(&["metadata", "saga.id"]))
        );

        for invalid in [
            "",
            "metadata",
            "body.sagaId",
            "metadata.",
            "metadata.a=b",
            "Stream",
        ] {
            assert!(invalid.parse::<SagaMessageMatch>().is_err(), "{invalid}");
        }
    }
}
