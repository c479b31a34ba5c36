//! Runbooks: sequences of commands, each with conditions on the results of earlier ones.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use serde_json::{Map, Value};

use crate::error::ExitStatus;

/// A list of commands for one database, read from a file.
#[derive(Clone, Debug)]
pub struct Runbook {
    /// Used for the lock and in the audit log.
    pub name: String,
    pub reason: Option<String>,
    pub ticket: Option<String>,
    /// Whether its changes are made without asking.
    pub yes: bool,
    /// The steps in order. There is at least one, and their names are unique.
    pub steps: Vec<Step>,
}

#[derive(Clone, Debug)]
pub struct Step {
    /// Used in conditions and reports.
    pub name: String,
    /// The words of the command, without whizbang's name.
    pub run: Vec<String>,
    pub access: StepAccess,
    /// The step runs only if all of these hold.
    pub when: Vec<Condition>,
    /// Exit codes besides 0 that count as success.
    pub allow: BTreeSet<u8>,
    /// Whether skipped items count as success.
    pub allow_skipped: bool,
    pub timeout: Option<Duration>,
    /// Whether the command reports in JSON. Other output is not parsed.
    pub reports: bool,
}

/// What a step's command may write, as the parser of the command line understands it.
#[derive(Clone, Copy, Debug, Default)]
pub struct StepAccess {
    /// Whether it makes a change, which the runbook's record then covers.
    pub changes: bool,
    /// The flag that it still needs in order to write nothing.
    pub dry_run_flag: Option<&'static str>,
    /// Whether it asks for approval unless it is given `--yes`.
    pub lacks_yes: bool,
}

impl Step {
    /// Whether this result counts as success.
    pub fn allows(&self, ran: &StepOutput) -> bool {
        ran.exit == 0
            || self.allow.contains(&ran.exit)
            || (self.allow_skipped && ran.only_skipped())
    }
}

/// A condition on the result of an earlier step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Condition {
    pub step: String,
    /// The accepted exit codes. Empty accepts any.
    pub exit: BTreeSet<u8>,
    /// How many rows it reported.
    pub rows: Option<Comparison>,
    /// Comparisons with numbers in the step's summary, by key.
    pub summary: BTreeMap<String, Comparison>,
}

#[derive(Clone, Debug, Default)]
pub struct StepOutput {
    pub exit: u8,
    /// The rows of its report; `None` where it made none.
    pub rows: Option<i64>,
    pub summary: Map<String, Value>,
}

impl StepOutput {
    /// Whether the only problem is that it skipped items: all of them (exit code 6) or some (3).
    pub fn only_skipped(&self) -> bool {
        let number = |key: &str| self.summary.get(key).and_then(Value::as_i64);
        let skipped = number("skipped").is_some_and(|skipped| skipped > 0);
        let partial = [ExitStatus::Conflict as u8, ExitStatus::Partial as u8].contains(&self.exit);
        partial
            && skipped
            && ["failed", "pending"]
                .iter()
                .all(|key| number(key).is_none_or(|left| left == 0))
    }
}

impl Condition {
    /// Keeps only what a dry run can predict: the number of items, but not their outcome.
    pub fn of_preview(&self) -> Self {
        let matched = self.summary.iter().filter(|(key, _)| *key == "matched");
        Self {
            step: self.step.clone(),
            exit: BTreeSet::new(),
            rows: None,
            summary: matched
                .map(|(key, comparison)| (key.clone(), *comparison))
                .collect(),
        }
    }

    /// Evaluates the condition on the named step's output. It is false if that step did not run
    /// (`None`).
    ///
    /// Fails if the step did not report a required value, because a missing answer is neither yes
    /// nor no.
    pub fn holds(&self, ran: Option<&StepOutput>) -> Result<bool, String> {
        let Some(ran) = ran else { return Ok(false) };
        if !self.exit.is_empty() && !self.exit.contains(&ran.exit) {
            return Ok(false);
        }

        if let Some(rows) = self.rows {
            let found = ran.rows.ok_or_else(|| {
                format!(
                    "step `{}` produced no report, so its rows can't be counted",
                    self.step
                )
            })?;
            if !rows.holds(found) {
                return Ok(false);
            }
        }

        for (key, comparison) in &self.summary {
            let found = ran
                .summary
                .get(key)
                .and_then(Value::as_i64)
                .ok_or_else(|| {
                    let known: Vec<&str> = ran
                        .summary
                        .iter()
                        .filter(|(_, value)| value.is_i64())
                        .map(|(key, _)| key.as_str())
                        .collect();

                    let known = if known.is_empty() {
                        "none".to_owned()
                    } else {
                        known.join(", ")
                    };

                    format!(
                        "the summary of step `{}` has no number named `{key}` (available: {known})",
                        self.step
                    )
                })?;
            if !comparison.holds(found) {
                return Ok(false);
            }
        }

        Ok(true)
    }
}

/// A comparison with a whole number: `>0`, `<=10`, `!=3`, `=5` or `5`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Comparison {
    /// Whether less, equal and greater are accepted.
    allowed: (bool, bool, bool),
    number: i64,
}

impl Comparison {
    pub fn holds(self, number: i64) -> bool {
        let (less, equal, greater) = self.allowed;
        match number.cmp(&self.number) {
            Ordering::Less => less,
            Ordering::Equal => equal,
            Ordering::Greater => greater,
        }
    }

    pub const fn equal_to(number: i64) -> Self {
        Self {
            allowed: (false, true, false),
            number,
        }
    }
}

impl FromStr for Comparison {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        // Longer operators first, because the shorter ones are their prefixes.
        const SIGNS: [(&str, (bool, bool, bool)); 7] = [
            (">=", (false, true, true)),
            ("<=", (true, true, false)),
            ("!=", (true, false, true)),
            ("==", (false, true, false)),
            (">", (false, false, true)),
            ("<", (true, false, false)),
            ("=", (false, true, false)),
        ];

        let text = text.trim();
        let (rest, allowed) = SIGNS
            .into_iter()
            .find_map(|(sign, allowed)| Some((text.strip_prefix(sign)?, allowed)))
            .unwrap_or((text, (false, true, false)));

        match rest.trim().parse() {
            Ok(number) => Ok(Self { allowed, number }),
            Err(_) => Err(format!(
                "invalid comparison `{text}`; use a form such as \">0\", \"<=10\", \"!=3\" or 5"
            )),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum StepResult {
    /// The step ran and ended with an allowed exit code.
    Done,
    /// One of its conditions did not hold.
    Skipped,
    Failed,
    /// An earlier step failed.
    NotRun,
}

impl StepResult {
    pub fn name(self) -> &'static str {
        self.into()
    }
}

impl fmt::Display for StepResult {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// Maps a step's exit code to the runbook's. An allowed code becomes 0.
///
/// The codes of `check` have other meanings, and foreign codes (a signal) have none, so both become
/// a general failure.
pub fn exit_of(step: &Step, ran: &StepOutput) -> ExitStatus {
    if step.allows(ran) {
        return ExitStatus::Ok;
    }

    let exit = ran.exit;
    let ours = ExitStatus::ALL
        .into_iter()
        .map(|(status, _)| status)
        .find(|status| *status as u8 == exit);

    match ours {
        Some(status) if step.run.first().is_none_or(|word| word != "check") => status,
        _ => ExitStatus::Failed,
    }
}

/// Exit codes, the most urgent first.
const WORST_FIRST: [ExitStatus; 17] = [
    ExitStatus::Bug,
    ExitStatus::Audit,
    ExitStatus::Interrupted,
    ExitStatus::Unavailable,
    ExitStatus::Config,
    ExitStatus::Usage,
    ExitStatus::Forbidden,
    ExitStatus::Schema,
    ExitStatus::Failed,
    ExitStatus::Timeout,
    ExitStatus::Conflict,
    ExitStatus::Declined,
    ExitStatus::Partial,
    ExitStatus::Found,
    ExitStatus::Output,
    ExitStatus::Empty,
    ExitStatus::Ok,
];

/// The worst of the exit codes, or 0 if there are none.
pub fn worst(all: impl IntoIterator<Item = ExitStatus>) -> ExitStatus {
    let rank = |status: &ExitStatus| WORST_FIRST.iter().position(|one| one == status);
    all.into_iter().min_by_key(rank).unwrap_or(ExitStatus::Ok)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn step(run: &[&str], allow: &[u8]) -> Step {
        Step {
            name: "a".to_owned(),
            run: run.iter().map(|word| (*word).to_owned()).collect(),
            access: StepAccess::default(),
            when: Vec::new(),
            allow: allow.iter().copied().collect(),
            allow_skipped: false,
            timeout: None,
            reports: true,
        }
    }

    fn condition(exit: &[u8], rows: Option<&str>, summary: &[(&str, &str)]) -> Condition {
        Condition {
            step: "a".to_owned(),
            exit: exit.iter().copied().collect(),
            rows: rows.map(|text| text.parse().unwrap()),
            summary: summary
                .iter()
                .map(|(key, text)| ((*key).to_owned(), text.parse().unwrap()))
                .collect(),
        }
    }

    #[test]
    fn comparisons_say_what_they_mean() {
        for (text, less, equal, greater) in [
            (">5", false, false, true),
            (">=5", false, true, true),
            ("<5", true, false, false),
            ("<= 5", true, true, false),
            ("!=5", true, false, true),
            ("=5", false, true, false),
            ("== 5", false, true, false),
            (" 5 ", false, true, false),
        ] {
            let comparison: Comparison = text.parse().unwrap();
            assert_eq!(
                (
                    comparison.holds(4),
                    comparison.holds(5),
                    comparison.holds(6)
                ),
                (less, equal, greater),
                "{text}"
            );
        }

        for text in ["", ">", "5.0", "=>5", "a", "5 6", "<>5"] {
            assert!(text.parse::<Comparison>().is_err(), "{text}");
        }
    }

    #[test]
    fn a_condition_holds_if_all_its_parts_do() {
        let summary = json!({"matched": 3, "skipped": 0, "name": "x"});
        let ran = StepOutput {
            exit: 3,
            rows: Some(2),
            summary: summary.as_object().cloned().unwrap(),
        };

        for (condition, expected) in [
            (condition(&[], None, &[]), true),
            (condition(&[3, 0], None, &[]), true),
            (condition(&[0], None, &[]), false),
            (condition(&[], Some(">1"), &[]), true),
            (condition(&[], Some(">2"), &[]), false),
            (
                condition(&[3], Some("2"), &[("matched", ">0"), ("skipped", "0")]),
                true,
            ),
            (
                condition(&[3], Some("2"), &[("matched", ">0"), ("skipped", ">0")]),
                false,
            ),
        ] {
            assert_eq!(condition.holds(Some(&ran)), Ok(expected), "{condition:?}");
            assert_eq!(
                condition.holds(None),
                Ok(false),
                "nothing holds of what was not run"
            );
        }
    }

    #[test]
    fn a_condition_on_an_unreported_value_is_an_error() {
        let ran = StepOutput {
            exit: 0,
            rows: None,
            summary: json!({"done": 1, "x": "y"}).as_object().cloned().unwrap(),
        };
        assert!(
            condition(&[], Some(">0"), &[])
                .holds(Some(&ran))
                .unwrap_err()
                .contains("produced no report")
        );

        let unknown = condition(&[], None, &[("x", ">0")])
            .holds(Some(&ran))
            .unwrap_err();
        assert!(
            unknown.contains("no number named `x` (available: done)"),
            "{unknown}"
        );
    }

    #[test]
    fn the_exit_code_of_a_step_counts_where_it_is_ours_and_not_allowed() {
        for (run, allow, exit, expected) in [
            ("dlq", &[][..], 0, ExitStatus::Ok),
            ("dlq", &[4][..], 4, ExitStatus::Ok),
            ("dlq", &[][..], 4, ExitStatus::Empty),
            ("dlq", &[4][..], 3, ExitStatus::Partial),
            ("dlq", &[][..], 130, ExitStatus::Interrupted),
            ("dlq", &[][..], 137, ExitStatus::Failed),
            ("check", &[][..], 2, ExitStatus::Failed),
            ("check", &[1][..], 1, ExitStatus::Ok),
        ] {
            let ran = StepOutput {
                exit,
                ..StepOutput::default()
            };
            assert_eq!(
                exit_of(&step(&[run], allow), &ran),
                expected,
                "{run} {exit}"
            );
        }
    }

    #[test]
    fn a_step_may_skip_items_and_nothing_else() {
        let step = Step {
            allow_skipped: true,
            ..step(&["replay"], &[])
        };

        for (exit, summary, allowed) in [
            (
                6,
                json!({"done": 0, "skipped": 2, "failed": 0, "pending": 0}),
                true,
            ),
            (
                3,
                json!({"done": 1, "skipped": 2, "failed": 0, "pending": 0}),
                true,
            ),
            (
                3,
                json!({"done": 1, "skipped": 2, "failed": 1, "pending": 0}),
                false,
            ),
            (
                3,
                json!({"done": 1, "skipped": 2, "failed": 0, "pending": 4}),
                false,
            ),
            (6, json!({}), false),
            (8, json!({"skipped": 2}), false),
        ] {
            let ran = StepOutput {
                exit,
                rows: None,
                summary: summary.as_object().cloned().unwrap(),
            };
            assert_eq!(step.allows(&ran), allowed, "{exit} {summary}");
        }
    }

    #[test]
    fn the_worst_exit_code_is_that_of_the_runbook() {
        let all = ExitStatus::ALL.map(|(status, _)| status);
        assert!(
            all.iter().all(|status| WORST_FIRST.contains(status)),
            "each has its place"
        );

        for (pair, expected) in [
            ([ExitStatus::Ok, ExitStatus::Empty], ExitStatus::Empty),
            (
                [ExitStatus::Partial, ExitStatus::Conflict],
                ExitStatus::Conflict,
            ),
            ([ExitStatus::Bug, ExitStatus::Unavailable], ExitStatus::Bug),
            (
                [ExitStatus::Interrupted, ExitStatus::Conflict],
                ExitStatus::Interrupted,
            ),
        ] {
            assert_eq!(worst(pair), expected, "{pair:?}");
        }

        assert_eq!(worst([]), ExitStatus::Ok);
    }
}
