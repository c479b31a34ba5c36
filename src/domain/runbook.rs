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
    /// The name used for the lock and in the audit log.
    pub name: String,
    pub reason: Option<String>,
    pub ticket: Option<String>,
    /// Whether the runbook makes its changes without prompting.
    pub yes: bool,
    /// How often it should run. Only a runbook that says so is watched.
    pub expect_every: Option<Duration>,
    /// The steps in order. There is at least one, and their names are unique.
    pub steps: Vec<RunbookStep>,
}

#[derive(Clone, Debug)]
pub struct RunbookStep {
    /// The name used in conditions and reports.
    pub name: String,
    /// The command's arguments, without the program's name.
    pub args: Vec<String>,
    pub access: StepAccess,
    /// The step runs only if all of these hold.
    pub conditions: Vec<StepCondition>,
    /// Exit codes besides 0 that count as success.
    pub allowed_exit_codes: BTreeSet<u8>,
    /// Whether skipped items count as success.
    pub allow_skipped: bool,
    pub timeout: Option<Duration>,
    /// Whether the command reports in JSON. Other output is not parsed.
    pub has_json_report: bool,
}

/// Describes what a step's command may write, according to the command-line parser.
#[derive(Clone, Copy, Debug, Default)]
pub struct StepAccess {
    /// Whether the command makes a change, which the runbook's audit record then covers.
    pub makes_change: bool,
    /// The flag that must be added for the command to write nothing.
    pub dry_run_flag: Option<&'static str>,
    /// Whether the command would prompt for confirmation, because it has no `--yes`.
    pub lacks_yes: bool,
    /// Whether the command only saves a plan, and so skips nothing yet.
    pub is_plan_only: bool,
    /// Whether the command is `check` or `invariant check`, whose exit code is its result.
    pub is_check: bool,
}

impl RunbookStep {
    /// Whether this result counts as success.
    pub fn is_success(&self, output: &StepOutput) -> bool {
        output.exit_code == 0
            || self.allowed_exit_codes.contains(&output.exit_code)
            || (self.allow_skipped && output.has_only_skipped_items())
    }

    /// Whether the items that a dry run has skipped would make the real step fail.
    pub fn would_fail_for_skips(&self, preview: &StepOutput) -> bool {
        let count = |key| {
            preview
                .summary
                .get(key)
                .and_then(Value::as_i64)
                .unwrap_or(0)
        };
        // For a stored plan, `skipped` counts only what earlier runs have skipped.
        let has_skips = count("skipped") > 0 || count("judged") > count("ready");
        let status = if count("ready") > 0 {
            ExitStatus::Partial
        } else {
            ExitStatus::Conflict
        };
        let is_applied = self.access.dry_run_flag.is_some() && !self.access.is_plan_only;
        let is_allowed = self.allow_skipped || self.allowed_exit_codes.contains(&(status as u8));
        is_applied && has_skips && !is_allowed
    }

    /// Whether a step that failed has still done its work, and merely reports what it found or
    /// waits for an approver.
    pub fn has_found_problem(&self, output: &StepOutput) -> bool {
        let is_flagged = [ExitStatus::Found, ExitStatus::Empty].map(|status| status as u8);
        // `check` and `invariant check` exit with 3 if they can't tell.
        let is_check_result =
            self.access.is_check && output.row_count.is_some() && matches!(output.exit_code, 1 | 2);
        is_flagged.contains(&output.exit_code)
            || is_check_result
            || (output.news.has_made_calls && output.error.is_none())
            || output.has_only_skipped_items()
            || output.awaited_plan().is_some()
    }
}

/// A condition on the result of an earlier step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StepCondition {
    /// The name of the earlier step.
    pub step: String,
    /// The accepted exit codes. Empty accepts any.
    pub exit_codes: BTreeSet<u8>,
    /// A comparison with the number of rows that the step reported.
    pub rows: Option<ConditionComparison>,
    /// Comparisons with numbers in the step's summary, by key.
    pub summary: BTreeMap<String, ConditionComparison>,
}

/// The result of a step's command.
#[derive(Clone, Debug, Default)]
pub struct StepOutput {
    pub exit_code: u8,
    /// Whether a signal ended it, in which case it has no exit code of its own.
    pub was_killed: bool,
    /// The number of rows in the step's report, or `None` if it made no report.
    pub row_count: Option<i64>,
    pub summary: Map<String, Value>,
    /// How many of the pending items the service finishes by itself.
    pub handed_over_count: i64,
    /// The first line of the command's own error.
    pub error: Option<String>,
    pub news: StepNews,
}

/// What a step has to tell the team. It may be posted, so it has no payload or participant's words.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Deserialize, serde::Serialize)]
pub struct StepNews {
    /// What it has paid, which is posted once and needs no all-clear.
    pub receipt: Option<String>,
    /// A sentence that sums up `unfinished`.
    pub headline: Option<String>,
    /// What it has left unfinished, one thing in each line.
    pub unfinished: Vec<String>,
    /// Whether failures have stopped its work, even if its exit code is allowed.
    pub has_failures: bool,
    /// Whether it has made its calls to other systems, even if some of them failed.
    pub has_made_calls: bool,
    /// What it concerns, such as the ids of sagas. Only a new one is worth another post.
    pub subjects: Vec<String>,
    /// The size of its backlog, which is worth another post when it has doubled.
    pub count: u64,
}

impl FromIterator<String> for StepNews {
    fn from_iter<I: IntoIterator<Item = String>>(unfinished: I) -> Self {
        Self {
            unfinished: Vec::from_iter(unfinished),
            ..Self::default()
        }
    }
}

impl StepOutput {
    /// The id of the plan that the step has left waiting for an approver, if any.
    pub fn awaited_plan(&self) -> Option<&str> {
        if self.exit_code != ExitStatus::Declined as u8 {
            return None;
        }
        self.summary.get("operation_id")?.as_str()
    }

    /// Whether the step's only problem is that it skipped items: all of them (exit code 6) or some
    /// (3).
    pub fn has_only_skipped_items(&self) -> bool {
        let number = |key: &str| self.summary.get(key).and_then(Value::as_i64);
        let is_zero = |key: &str| number(key).is_none_or(|count| count == 0);
        let is_incomplete = self.exit_code == ExitStatus::Conflict as u8
            || self.exit_code == ExitStatus::Partial as u8;

        is_incomplete
            && number("skipped").is_some_and(|skipped| skipped > 0)
            && is_zero("failed")
            && number("pending").unwrap_or_default() <= self.handed_over_count
    }
}

impl StepCondition {
    /// Keeps only what a dry run can predict: the number of items, but not their outcome.
    pub fn for_preview(&self) -> Self {
        let mut summary = self.summary.clone();
        summary.retain(|key, _| key == "matched");

        Self {
            step: self.step.clone(),
            exit_codes: BTreeSet::new(),
            rows: None,
            summary,
        }
    }

    /// Evaluates the condition on the named step's output. It is false if that step did not run
    /// (`None`).
    ///
    /// Fails if the step did not report a required value, because a missing answer is neither yes
    /// nor no.
    pub fn holds(&self, output: Option<&StepOutput>) -> Result<bool, String> {
        let Some(output) = output else {
            return Ok(false);
        };
        if !self.exit_codes.is_empty() && !self.exit_codes.contains(&output.exit_code) {
            return Ok(false);
        }

        if let Some(comparison) = self.rows {
            let Some(rows) = output.row_count else {
                return Err(format!(
                    "step `{}` produced no report, so its rows can't be counted",
                    self.step
                ));
            };
            if !comparison.holds(rows) {
                return Ok(false);
            }
        }

        for (key, comparison) in &self.summary {
            if !comparison.holds(self.summary_number(output, key)?) {
                return Ok(false);
            }
        }

        Ok(true)
    }

    fn summary_number(&self, output: &StepOutput, key: &str) -> Result<i64, String> {
        if let Some(number) = output.summary.get(key).and_then(Value::as_i64) {
            return Ok(number);
        }

        let numeric_keys: Vec<&str> = output
            .summary
            .iter()
            .filter(|(_, value)| value.is_i64())
            .map(|(key, _)| key.as_str())
            .collect();
        let available = if numeric_keys.is_empty() {
            "none".to_owned()
        } else {
            numeric_keys.join(", ")
        };

        Err(format!(
            "the summary of step `{}` has no number named `{key}` (available: {available})",
            self.step
        ))
    }
}

/// A comparison with a whole number: `>0`, `<=10`, `!=3`, `=5` or `5`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ConditionComparison {
    /// The orderings of a value relative to `number` that satisfy the comparison.
    accepted: &'static [Ordering],
    number: i64,
}

impl ConditionComparison {
    pub fn holds(self, number: i64) -> bool {
        self.accepted.contains(&number.cmp(&self.number))
    }

    pub const fn equal_to(number: i64) -> Self {
        Self {
            accepted: &[Ordering::Equal],
            number,
        }
    }
}

impl FromStr for ConditionComparison {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        use Ordering::{Equal, Greater, Less};

        // Longer operators first, because the shorter ones are their prefixes.
        const OPERATORS: [(&str, &[Ordering]); 7] = [
            (">=", &[Equal, Greater]),
            ("<=", &[Less, Equal]),
            ("!=", &[Less, Greater]),
            ("==", &[Equal]),
            (">", &[Greater]),
            ("<", &[Less]),
            ("=", &[Equal]),
        ];

        let text = text.trim();
        let (rest, accepted) = OPERATORS
            .into_iter()
            .find_map(|(operator, accepted)| Some((text.strip_prefix(operator)?, accepted)))
            .unwrap_or((text, &[Equal]));

        match rest.trim().parse() {
            Ok(number) => Ok(Self { accepted, number }),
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
    /// One of the step's conditions did not hold.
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
/// The codes of `check` have other meanings, and codes that whizbang doesn't define (such as those
/// of signals) have none, so both become a general failure.
pub fn step_exit_status(step: &RunbookStep, output: &StepOutput) -> ExitStatus {
    if step.is_success(output) {
        return ExitStatus::Ok;
    }
    if step.args.first().is_some_and(|arg| arg == "check") {
        return ExitStatus::Failed;
    }

    ExitStatus::ALL
        .into_iter()
        .map(|(status, _)| status)
        .find(|status| *status as u8 == output.exit_code)
        .unwrap_or(ExitStatus::Failed)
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

/// Returns the worst of the exit codes, or 0 if there are none.
pub fn worst_exit_status(statuses: impl IntoIterator<Item = ExitStatus>) -> ExitStatus {
    let rank = |status: &ExitStatus| WORST_FIRST.iter().position(|ranked| ranked == status);
    statuses
        .into_iter()
        .min_by_key(rank)
        .unwrap_or(ExitStatus::Ok)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn step(run: &[&str], allow: &[u8]) -> RunbookStep {
        RunbookStep {
            name: "a".to_owned(),
            args: run.iter().map(|arg| (*arg).to_owned()).collect(),
            access: StepAccess::default(),
            conditions: Vec::new(),
            allowed_exit_codes: allow.iter().copied().collect(),
            allow_skipped: false,
            timeout: None,
            has_json_report: true,
        }
    }

    fn condition(exit: &[u8], rows: Option<&str>, summary: &[(&str, &str)]) -> StepCondition {
        StepCondition {
            step: "a".to_owned(),
            exit_codes: exit.iter().copied().collect(),
            rows: rows.map(|text| text.parse().unwrap()),
            summary: summary
                .iter()
                .map(|(key, text)| ((*key).to_owned(), text.parse().unwrap()))
                .collect(),
        }
    }

    #[test]
    fn each_operator_accepts_the_expected_numbers() {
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
            let comparison: ConditionComparison = text.parse().unwrap();
            let results = [4, 5, 6].map(|number| comparison.holds(number));
            assert_eq!(results, [less, equal, greater], "{text}");
        }

        for text in ["", ">", "5.0", "=>5", "a", "5 6", "<>5"] {
            assert!(text.parse::<ConditionComparison>().is_err(), "{text}");
        }
    }

    #[test]
    fn a_condition_holds_if_all_its_parts_do() {
        let summary = json!({"matched": 3, "skipped": 0, "name": "x"});
        let output = StepOutput {
            exit_code: 3,
            row_count: Some(2),
            summary: summary.as_object().cloned().unwrap(),
            ..StepOutput::default()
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
            assert_eq!(
                condition.holds(Some(&output)),
                Ok(expected),
                "{condition:?}"
            );
            assert_eq!(
                condition.holds(None),
                Ok(false),
                "a condition on a step that did not run is false"
            );
        }
    }

    #[test]
    fn a_condition_on_an_unreported_value_is_an_error() {
        let output = StepOutput {
            exit_code: 0,
            row_count: None,
            summary: json!({"done": 1, "x": "y"}).as_object().cloned().unwrap(),
            ..StepOutput::default()
        };
        assert!(
            condition(&[], Some(">0"), &[])
                .holds(Some(&output))
                .unwrap_err()
                .contains("produced no report")
        );

        let unknown = condition(&[], None, &[("x", ">0")])
            .holds(Some(&output))
            .unwrap_err();
        assert!(
            unknown.contains("no number named `x` (available: done)"),
            "{unknown}"
        );
    }

    #[test]
    fn a_step_passes_on_its_exit_code_unless_it_is_allowed_or_foreign() {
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
            let output = StepOutput {
                exit_code: exit,
                ..StepOutput::default()
            };
            assert_eq!(
                step_exit_status(&step(&[run], allow), &output),
                expected,
                "{run} {exit}"
            );
        }
    }

    #[test]
    fn allow_skipped_excuses_skipped_items_and_nothing_else() {
        let step = RunbookStep {
            allow_skipped: true,
            ..step(&["replay"], &[])
        };

        let counts = |done, failed, pending| {
            json!({
                "done": done,
                "skipped": 2,
                "failed": failed,
                "pending": pending,
            })
        };

        for (exit, summary, allowed) in [
            (6, counts(0, 0, 0), true),
            (3, counts(1, 0, 0), true),
            (3, counts(1, 1, 0), false),
            (3, counts(1, 0, 4), false),
            (6, json!({}), false),
            (8, json!({"skipped": 2}), false),
        ] {
            let output = StepOutput {
                exit_code: exit,
                row_count: None,
                summary: summary.as_object().cloned().unwrap(),
                ..StepOutput::default()
            };
            assert_eq!(step.is_success(&output), allowed, "{exit} {summary}");
        }
    }

    #[test]
    fn the_worst_exit_code_is_that_of_the_runbook() {
        let all = ExitStatus::ALL.map(|(status, _)| status);
        assert!(
            all.iter().all(|status| WORST_FIRST.contains(status)),
            "every exit code is ranked"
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
            assert_eq!(worst_exit_status(pair), expected, "{pair:?}");
        }

        assert_eq!(worst_exit_status([]), ExitStatus::Ok);
    }
}
