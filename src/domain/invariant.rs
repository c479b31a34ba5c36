//! Invariants: rules that must always hold, and the violations that their queries find.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use crate::invocation::suggest::{SuggestedCommand, command};

/// The maximum length of a violation's key in bytes, so that it fits in an index.
const MAX_KEY_BYTES: usize = 1_000;
/// The maximum length of a configured invariant's name.
const MAX_NAME_LENGTH: usize = 100;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum InvariantSeverity {
    /// Needs attention.
    Warning,
    /// Needs action now.
    Critical,
}

impl InvariantSeverity {
    pub const ALL: [Self; 2] = [Self::Warning, Self::Critical];

    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// How a violation should be repaired.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum RepairPolicy {
    /// Undo what was done.
    Compensate,
    /// Complete the saga if the probes confirm every effect.
    ProbeAndComplete,
    /// A person decides.
    Human,
}

impl RepairPolicy {
    pub const ALL: [Self; 3] = [Self::Compensate, Self::ProbeAndComplete, Self::Human];

    pub fn name(self) -> &'static str {
        self.into()
    }

    /// The words for people.
    pub const fn label(self) -> &'static str {
        match self {
            Self::Compensate => "compensate",
            Self::ProbeAndComplete => "complete or compensate",
            Self::Human => "needs a person",
        }
    }
}

/// Implements `Display` and `FromStr` from a type's `name` and `ALL`. Unlike strum's derive, this
/// gives a parse error that lists the valid names.
macro_rules! impl_display_and_from_str {
    ($($type:ty),+) => {$(
        impl fmt::Display for $type {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(self.name())
            }
        }

        impl FromStr for $type {
            type Err = String;

            fn from_str(name: &str) -> Result<Self, String> {
                Self::ALL.into_iter().find(|value| value.name() == name).ok_or_else(|| {
                    format!("expected one of {}", Self::ALL.map(Self::name).join(", "))
                })
            }
        }
    )+};
}
impl_display_and_from_str!(InvariantSeverity, RepairPolicy);

/// A rule that holds when its query returns no rows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Invariant {
    /// The name used in findings, flags and locks.
    pub name: String,
    pub query: InvariantQuery,
    pub severity: InvariantSeverity,
    pub repair: RepairPolicy,
    /// The kind of saga whose ids the query returns.
    pub saga: Option<String>,
    pub timeout: Option<Duration>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum InvariantQuery {
    /// A built-in query on the service's own tables.
    BuiltIn(BuiltInInvariant),
    /// A SELECT from the configuration.
    Configured(String),
}

impl Invariant {
    /// Where the invariant is defined: `built-in` or `configuration`. Scripts may rely on these.
    pub fn origin(&self) -> &'static str {
        match self.query {
            InvariantQuery::BuiltIn(_) => "built-in",
            InvariantQuery::Configured(_) => "configuration",
        }
    }
}

impl From<BuiltInInvariant> for Invariant {
    fn from(built_in: BuiltInInvariant) -> Self {
        Self {
            name: built_in.name().to_owned(),
            query: InvariantQuery::BuiltIn(built_in),
            severity: built_in.severity(),
            repair: RepairPolicy::Human,
            saga: None,
            timeout: None,
        }
    }
}

/// Explains why a configured name is invalid, or returns `None` if it is valid.
pub fn name_error(name: &str) -> Option<&'static str> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.');
    if name.is_empty()
        || name.len() > MAX_NAME_LENGTH
        || name.starts_with('-')
        || !name.chars().all(is_allowed)
    {
        return Some(
            "invalid name; use up to 100 letters, digits, `-`, `_` and `.`, and don't start with \
             `-`",
        );
    }

    BuiltInInvariant::ALL
        .iter()
        .any(|built_in| built_in.name() == name)
        .then_some("this name is reserved for a built-in invariant")
}

/// An invariant of the service's own tables.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum BuiltInInvariant {
    /// An inbox row without a state row can never be claimed (facts §1.3).
    InboxWithoutState,
    /// A dead letter is marked as recovered, but its message is not waiting and there is no sign
    /// that it ran.
    RecoveredButNowhere,
    /// The same dead letter is in `public` and in the service's schema, and is still open in at
    /// least one (facts §0).
    DeadLetterInTwoPlaces,
    /// A row is leased by an instance that is gone.
    LeaseOfGoneInstance,
    /// The event of a waiting projection item is not in the event store (facts §4).
    PerspectiveEventWithoutEvent,
    /// A row's timed park has ended, but nothing claims it.
    ParkedPastUntil,
    /// A message has several dead letters that may still run (facts §6.24).
    TwoUnrecoveredIncarnations,
    /// A row was claimed more often than the cap allows, and no error was ever reported.
    PastCapWithoutError,
    /// An at-most-once occurrence that failed blocks its stream indefinitely (facts §3.2, §4).
    StreamBlockedForEver,
    /// The service's maintenance will delete an unprocessed inbox row within a day (facts §6.11).
    InboxAboutToBeDeleted,
}

impl BuiltInInvariant {
    /// All built-in invariants, in display order.
    pub const ALL: [Self; 10] = [
        Self::InboxWithoutState,
        Self::RecoveredButNowhere,
        Self::DeadLetterInTwoPlaces,
        Self::LeaseOfGoneInstance,
        Self::PerspectiveEventWithoutEvent,
        Self::ParkedPastUntil,
        Self::TwoUnrecoveredIncarnations,
        Self::PastCapWithoutError,
        Self::StreamBlockedForEver,
        Self::InboxAboutToBeDeleted,
    ];

    pub fn name(self) -> &'static str {
        self.into()
    }

    pub const fn severity(self) -> InvariantSeverity {
        match self {
            Self::DeadLetterInTwoPlaces
            | Self::LeaseOfGoneInstance
            | Self::ParkedPastUntil
            | Self::PastCapWithoutError => InvariantSeverity::Warning,
            Self::InboxWithoutState
            | Self::RecoveredButNowhere
            | Self::PerspectiveEventWithoutEvent
            | Self::TwoUnrecoveredIncarnations
            | Self::StreamBlockedForEver
            | Self::InboxAboutToBeDeleted => InvariantSeverity::Critical,
        }
    }

    /// The rule as a sentence. Violations are keyed by message id unless the sentence says
    /// otherwise.
    pub const fn rule(self) -> &'static str {
        match self {
            Self::InboxWithoutState => "every inbox row has the state row required to claim it",
            Self::RecoveredButNowhere => {
                "every recovered message has run or is queued (its projection has seen the event \
                 since recovery, and no inbox row with an unhandled type has disappeared)"
            }
            Self::DeadLetterInTwoPlaces => {
                "no dead letter exists in both public and the service's schema, unless it is \
                 recovered in both; findings are keyed by dead letter"
            }
            Self::LeaseOfGoneInstance => {
                "every lease belongs to an existing instance or expired less than 10 minutes ago"
            }
            Self::PerspectiveEventWithoutEvent => {
                "every queued perspective event has its event in the event store within 5 minutes \
                 of arriving"
            }
            Self::ParkedPastUntil => {
                "a row parked until a set time is claimed within 5 minutes of that time"
            }
            Self::TwoUnrecoveredIncarnations => {
                "each message has at most one dead letter that can still run, so the service can't \
                 run it twice"
            }
            Self::PastCapWithoutError => {
                "every row that was claimed more often than its limit allows has reported an error"
            }
            Self::StreamBlockedForEver => {
                "no stream is stuck behind a failed at-most-once scheduled message"
            }
            Self::InboxAboutToBeDeleted => {
                "no unprocessed inbox row is within a day of being deleted by the service"
            }
        }
    }

    /// Suggests the command that deals with the violation `key` in `service`.
    pub fn suggest_remedy(self, key: &str, service: &str) -> ViolationRemedy {
        let (command, purpose) = match self {
            Self::InboxWithoutState => ("retry", "create the missing state row"),
            Self::RecoveredButNowhere | Self::TwoUnrecoveredIncarnations => {
                ("message show", "see the details")
            }
            Self::DeadLetterInTwoPlaces => ("dlq show", "see both copies"),
            Self::LeaseOfGoneInstance => ("release-lease", "clear the lease"),
            Self::PerspectiveEventWithoutEvent | Self::PastCapWithoutError => {
                ("promote", "dead-letter it and put it on hold")
            }
            Self::ParkedPastUntil => ("stream blocked", "see why it isn't being claimed"),
            Self::StreamBlockedForEver => ("stream blocked", "see how to unblock the stream"),
            Self::InboxAboutToBeDeleted => ("promote", "keep it as a dead letter"),
        };

        ViolationRemedy {
            command: command!("{command} {key}").for_service(service),
            purpose,
        }
    }
}

/// The command that deals with a violation.
#[derive(Clone, Debug)]
pub struct ViolationRemedy {
    pub command: SuggestedCommand,
    /// A short imperative in lower case.
    pub purpose: &'static str,
}

impl fmt::Display for ViolationRemedy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "To {}, run {}.", self.purpose, self.command)
    }
}

/// The result of checking an invariant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum InvariantVerdict {
    /// The query returned no rows.
    Holds,
    /// The query returned rows.
    Violated,
    /// The query did not finish.
    Unknown,
    /// The schema has nothing that could violate the invariant.
    NotApplicable,
}

impl InvariantVerdict {
    pub fn name(self) -> &'static str {
        self.into()
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// Identifies the violation across checks.
    pub key: String,
    pub saga_id: Option<String>,
    /// The query's other columns: an object, or an array of objects if several rows share the key.
    pub details: Value,
}

impl Violation {
    /// The SHA-256 of the details, in hexadecimal.
    pub fn digest(&self) -> String {
        hex::encode(Sha256::digest(self.details.to_string()))
    }
}

/// Turns a query's rows into one violation per key, sorted by key. The error is a sentence
/// fragment.
pub fn violations_from_rows(
    rows: impl IntoIterator<Item = BTreeMap<String, Option<String>>>,
) -> Result<Vec<Violation>, String> {
    let mut unmerged = Vec::new();
    for mut row in rows {
        let saga_id = row.remove("saga_id").flatten();
        let key = row.remove("key").flatten().or_else(|| saga_id.clone());
        let Some(key) = key.filter(|key| !key.is_empty()) else {
            return Err("its query returned a row with no saga_id or key".to_owned());
        };

        unmerged.push(Violation {
            key,
            saga_id,
            details: json!(row),
        });
    }
    check_keys(&unmerged)?;
    Ok(merge_by_key(unmerged))
}

/// Checks that the keys can be stored. The error is a sentence fragment.
pub fn check_keys(violations: &[Violation]) -> Result<(), String> {
    if violations.iter().any(|it| it.key.len() > MAX_KEY_BYTES) {
        return Err(format!(
            "its query returned a key longer than {MAX_KEY_BYTES} bytes"
        ));
    }
    Ok(())
}

/// Merges violations with the same key, and sorts them by it.
pub fn merge_by_key(mut violations: Vec<Violation>) -> Vec<Violation> {
    violations.sort_by(|a, b| a.key.cmp(&b.key));
    let groups = violations.chunk_by_mut(|a, b| a.key == b.key);
    groups.map(merge).collect()
}

fn merge(parts: &mut [Violation]) -> Violation {
    let mut details = Vec::from_iter(parts.iter_mut().map(|part| part.details.take()));
    // A query may return its rows in any order, which must not change the digest.
    details.sort_by_cached_key(Value::to_string);
    let details = if details.len() == 1 {
        details.remove(0)
    } else {
        Value::Array(details)
    };

    Violation {
        key: parts[0].key.clone(),
        saga_id: parts.iter().find_map(|part| part.saga_id.clone()),
        details,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(columns: &[(&str, Option<&str>)]) -> BTreeMap<String, Option<String>> {
        columns
            .iter()
            .map(|(name, value)| ((*name).to_owned(), value.map(str::to_owned)))
            .collect()
    }

    #[test]
    fn a_row_is_identified_by_its_key_or_else_by_its_saga() {
        let merged = violations_from_rows([
            row(&[
                ("saga_id", Some("7")),
                ("key", Some("capture 1")),
                ("amount", Some("12.50")),
            ]),
            row(&[("saga_id", Some("7")), ("state", None)]),
        ])
        .unwrap();

        let keys: Vec<_> = merged
            .iter()
            .map(|violation| (violation.key.as_str(), violation.saga_id.as_deref()))
            .collect();
        assert_eq!(keys, [("7", Some("7")), ("capture 1", Some("7"))]);
        assert_eq!(merged[1].details, json!({"amount": "12.50"}));
        assert_eq!(merged[0].details, json!({"state": null}));
    }

    #[test]
    fn a_row_without_a_valid_key_is_an_error() {
        for columns in [
            &[("id", Some("7"))][..],
            &[("key", None)],
            &[("key", Some(""))],
            &[],
        ] {
            assert!(violations_from_rows([row(columns)]).is_err(), "{columns:?}");
        }

        let long = "x".repeat(MAX_KEY_BYTES + 1);
        assert!(violations_from_rows([row(&[("key", Some(&long))])]).is_err());
    }

    #[test]
    fn rows_with_the_same_key_form_one_violation_in_any_order() {
        let rows = [
            row(&[("key", Some("1")), ("at", Some("b"))]),
            row(&[("key", Some("1")), ("at", Some("a"))]),
        ];
        let merged = violations_from_rows(rows.clone()).unwrap();
        assert_eq!(merged.len(), 1);
        assert_eq!(merged[0].details, json!([{"at": "a"}, {"at": "b"}]));

        let reversed = violations_from_rows(rows.into_iter().rev()).unwrap();
        assert_eq!(merged[0].digest(), reversed[0].digest());
        assert_ne!(
            merged[0].digest(),
            violations_from_rows([row(&[("key", Some("1"))])]).unwrap()[0].digest()
        );
    }

    #[test]
    fn names_are_plain_words_and_not_those_of_built_in_invariants() {
        for name in [
            "",
            "-x",
            "a b",
            "lease-of-gone-instance",
            "ä",
            &"x".repeat(101),
        ] {
            assert!(name_error(name).is_some(), "{name}");
        }

        assert_eq!(name_error("no-double_capture.v2"), None);
    }
}
