//! Validates `[saga.NAME]` sections and turns them into [`SagaDefinition`]s. It does not check that
//! the queries run.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::Deserialize;
use serde::de::IntoDeserializer;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

use super::file::{
    ConfigFault, deserialize_duration, deserialize_duration_or_zero, deserialize_from_str,
    validate_key, validate_keys, wrong_type_fault,
};
use crate::base::glob::Glob;
use crate::domain::invariant::RepairPolicy;
use crate::domain::saga::call::{
    REPAIR_KEY, Reversibility, SAGA_ID, SagaCall, SagaCallee, SagaProbe,
};
use crate::domain::saga::{DEFAULT_QUIET_PERIOD, SagaDefinition, SagaMessageMatch};

/// The default timeout of a probe or other call.
const DEFAULT_CALL_TIMEOUT: Duration = Duration::from_secs(10);
const DEFAULT_SETTLE_TIME: Duration = Duration::from_secs(300);

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct SagaFile {
    /// A query that returns `saga_id`, and any of `state`, `version`, `started_at`, `updated_at`,
    /// `deadline`, `terminal`, `progress`, `amount` and `currency`. Times must be `timestamptz`.
    /// Without a query, the section extends the library's sagas of that name.
    query: Option<String>,
    /// The query's timeout.
    #[serde(default, deserialize_with = "deserialize_duration")]
    timeout: Option<Duration>,
    /// The states of a saga that is neither finished nor in one of the other lists. `reconcile`
    /// repairs no saga whose state isn't listed, and none at all if only this list is missing.
    #[serde(default)]
    running: Vec<String>,
    /// The final states.
    #[serde(default)]
    terminal: Vec<String>,
    /// The final states that count as success.
    #[serde(default)]
    succeeded: Vec<String>,
    /// The states in which a compensation is in progress.
    #[serde(default)]
    compensating: Vec<String>,
    /// The states of a failed compensation, which are not final.
    #[serde(default)]
    compensation_failed: Vec<String>,
    /// The states that a saga never leaves by itself.
    #[serde(default)]
    dead_end: Vec<String>,
    /// How long a saga may take if its row has no `deadline`.
    #[serde(default, deserialize_with = "deserialize_duration")]
    sla: Option<Duration>,
    /// How long a saga may go without progress, by `progress` if that is a time, and otherwise by
    /// `updated_at`.
    #[serde(default, deserialize_with = "deserialize_duration")]
    no_progress: Option<Duration>,
    /// `stream` if the stream's id is the saga's, or a path to its id, such as `payload.SagaId`,
    /// which adds the messages of other streams. Keys are case-sensitive after their first letter.
    #[serde(default, deserialize_with = "deserialize_from_str")]
    messages: Option<SagaMessageMatch>,
    /// A query for the saga `$1` that returns `step`, and optionally `done`, `state` and `at`. The
    /// last row of a step counts.
    steps: Option<String>,
    /// The steps that a complete saga has.
    #[serde(default)]
    expected_steps: Vec<String>,
    /// Calls that ask a participant whether its step took effect, by name.
    #[serde(default)]
    probes: BTreeMap<String, CallFile>,
    /// What `reconcile` does with an overdue saga: `compensate`, `probe-and-complete` or `human`.
    /// The default is the repair of its invariants, or else `human`.
    #[serde(default, deserialize_with = "deserialize_from_str")]
    repair: Option<RepairPolicy>,
    /// The grace period after the deadline, and for a repair to take effect. The default is 5
    /// minutes.
    #[serde(default, deserialize_with = "deserialize_duration")]
    settle: Option<Duration>,
    /// How long a saga must have been quiet before a job compensates it. Choose more than your
    /// receivers can lag behind. The default is 1 hour, and `"0s"` turns it off.
    #[serde(default, deserialize_with = "deserialize_duration_or_zero")]
    quiet_period: Option<Duration>,
    /// The call that compensates a saga.
    compensate: Option<CallFile>,
    /// The call that completes a saga.
    complete: Option<CallFile>,
    /// The profiles that it applies to. By default, it applies even without a profile.
    pub profiles: Option<Vec<String>>,
}

/// A probe, or a call that compensates or completes a saga.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct CallFile {
    /// A statement. `$1` is the saga's id as text. In a repair, `$2` is the repair key and `$3` the
    /// saga's version.
    sql: Option<String>,
    /// A program and its arguments, which run without a shell. They can contain `{saga_id}`, and in
    /// a repair `{repair_key}`.
    command: Option<Vec<String>>,
    /// The call's timeout. The default is 10 seconds.
    #[serde(default, deserialize_with = "deserialize_duration")]
    timeout: Option<Duration>,
    /// The details of a probe that may change after a repair is planned, with the wildcards `*` and
    /// `?`, as in `headers.*`.
    #[serde(default)]
    ignore: Vec<String>,
    /// Whether a compensation can't undo the probe's step, such as a shipment. If it took effect,
    /// the saga is left to a person. Without this key, that applies unless the probe reports
    /// `captured`.
    irreversible: Option<bool>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum CallPurpose {
    Probe,
    /// Compensates or completes a saga. It has side effects and therefore needs the repair key.
    Repair,
}

impl SagaFile {
    /// Builds the definition. Call this only after [`validate`] has found nothing.
    pub(super) fn into_definition(self, name: String) -> SagaDefinition {
        let probes = self
            .probes
            .into_iter()
            .filter_map(|(name, file)| {
                let ignored = file.ignore.iter().flat_map(|name| name.parse()).collect();
                let reversibility = match file.irreversible {
                    Some(true) => Reversibility::Irreversible,
                    Some(false) => Reversibility::Reversible,
                    None => Reversibility::Unstated,
                };
                let call = file.into_call()?;
                Some(SagaProbe {
                    name,
                    call,
                    ignored,
                    reversibility,
                })
            })
            .collect();

        let base = match self.query {
            None => SagaDefinition::for_library(name),
            Some(query) => SagaDefinition {
                name,
                query,
                running: self.running,
                terminal: self.terminal,
                succeeded: self.succeeded,
                compensating: self.compensating,
                compensation_failed: self.compensation_failed,
                dead_end: self.dead_end,
                messages: self.messages,
                ..SagaDefinition::default()
            },
        };

        SagaDefinition {
            timeout: self.timeout,
            sla: self.sla,
            no_progress_limit: self.no_progress.or(base.no_progress_limit),
            steps_query: self.steps,
            expected_steps: self.expected_steps,
            probes,
            repair: self.repair,
            settle_time: self.settle.unwrap_or(DEFAULT_SETTLE_TIME),
            quiet_period: self.quiet_period.unwrap_or(DEFAULT_QUIET_PERIOD),
            compensate: self.compensate.and_then(CallFile::into_call),
            complete: self.complete.and_then(CallFile::into_call),
            ..base
        }
    }
}

impl CallFile {
    fn into_call(self) -> Option<SagaCall> {
        let callee = match (self.sql, self.command) {
            (Some(sql), _) => SagaCallee::Sql(sql),
            (None, Some(command)) => SagaCallee::Command(command),
            (None, None) => return None,
        };

        Some(SagaCall {
            callee,
            timeout: self.timeout.unwrap_or(DEFAULT_CALL_TIMEOUT),
        })
    }

    /// Describes what is wrong with the call, if anything.
    fn find_problem(&self, purpose: CallPurpose) -> Option<String> {
        if purpose == CallPurpose::Repair && !self.ignore.is_empty() {
            return Some("has `ignore`, which only a probe can have".to_owned());
        }
        if purpose == CallPurpose::Repair && self.irreversible.is_some() {
            return Some("has `irreversible`, which only a probe can have".to_owned());
        }
        if let Some(error) = self
            .ignore
            .iter()
            .find_map(|name| name.parse::<Glob>().err())
        {
            return Some(format!("has an invalid name in `ignore`: {error}"));
        }

        let problem = match (&self.sql, &self.command) {
            (Some(_), Some(_)) => "has both sql and command; only one is allowed",
            (None, None) => "has neither sql nor command",
            (Some(sql), None) if sql.trim().is_empty() => "has an empty sql value",
            (Some(sql), None) if !sql.contains("$1") => "has sql that doesn't use $1 (the saga id)",
            (Some(_), None) => return None,
            (None, Some(command)) => return find_command_problem(command, purpose),
        };
        Some(problem.to_owned())
    }
}

fn find_command_problem(command: &[String], purpose: CallPurpose) -> Option<String> {
    let program = command.first().map_or("", String::as_str);
    if program.trim().is_empty() || program.contains(SAGA_ID) || program.contains(REPAIR_KEY) {
        return Some("has a command that does not start with a program name".to_owned());
    }

    let uses = |placeholder: &str| {
        command[1..]
            .iter()
            .any(|argument| argument.contains(placeholder))
    };
    if !uses(SAGA_ID) {
        return Some(format!("has a command without {SAGA_ID} in its arguments"));
    }

    match purpose {
        // Without the key, the receiver cannot tell a retry from a second repair.
        CallPurpose::Repair if !uses(REPAIR_KEY) => Some(format!(
            "has a command without {REPAIR_KEY} in its arguments"
        )),
        CallPurpose::Probe if uses(REPAIR_KEY) => Some(format!(
            "has {REPAIR_KEY} in its arguments, which is not available to probes"
        )),
        _ => None,
    }
}

/// Validates the tables under `saga`. `profiles` lists the profiles that exist.
pub(super) fn validate(sagas: &DeTable<'_>, profiles: &[&str], faults: &mut Vec<ConfigFault>) {
    for (name, saga) in sagas.iter() {
        let offset = name.span().start;
        let path = format!("saga.{}", name.get_ref());
        let is_allowed = |c: char| c.is_alphanumeric() || "-_.".contains(c);
        if name.get_ref().is_empty() || !name.get_ref().chars().all(is_allowed) {
            let message = "a saga name can only contain letters, digits, `-`, `_` and `.`";
            faults.push(ConfigFault::new(offset, message));
        }

        let DeValue::Table(keys) = saga.get_ref() else {
            faults.push(wrong_type_fault(offset, &path, saga.get_ref(), "a table"));
            continue;
        };

        let earlier_fault_count = faults.len();
        validate_saga_keys(keys, &path, faults);
        if faults.len() == earlier_fault_count
            && let Ok(file) = SagaFile::deserialize(saga.clone().into_deserializer())
        {
            for problem in find_section_problems(&file, profiles) {
                faults.push(ConfigFault::new(offset, format!("{path} {problem}")));
            }
        }
    }
}

/// Validates each key of a saga section separately.
fn validate_saga_keys(keys: &DeTable<'_>, path: &str, faults: &mut Vec<ConfigFault>) {
    for (key, value) in keys.iter() {
        let key_path = format!("{path}.{}", key.get_ref());
        match (key.get_ref().as_ref(), value.get_ref()) {
            ("probes", DeValue::Table(probes)) => {
                for (name, probe) in probes.iter() {
                    let offset = name.span().start;
                    let probe_path = format!("{key_path}.{}", name.get_ref());
                    validate_call(offset, probe, &probe_path, CallPurpose::Probe, faults);
                }
            }
            ("compensate" | "complete", _) => {
                let offset = key.span().start;
                validate_call(offset, value, &key_path, CallPurpose::Repair, faults);
            }
            _ => validate_key::<SagaFile>(key, value, path, faults),
        }
    }
}

fn validate_call(
    offset: usize,
    call: &Spanned<DeValue<'_>>,
    path: &str,
    purpose: CallPurpose,
    faults: &mut Vec<ConfigFault>,
) {
    let DeValue::Table(keys) = call.get_ref() else {
        faults.push(wrong_type_fault(offset, path, call.get_ref(), "a table"));
        return;
    };

    let earlier_fault_count = faults.len();
    validate_keys::<CallFile>(keys, path, faults);
    if faults.len() == earlier_fault_count
        && let Ok(file) = CallFile::deserialize(call.clone().into_deserializer())
        && let Some(problem) = file.find_problem(purpose)
    {
        faults.push(ConfigFault::new(offset, format!("{path} {problem}")));
    }
}

/// Validates a saga section as a whole.
fn find_section_problems(file: &SagaFile, profiles: &[&str]) -> Vec<String> {
    let mut problems = Vec::new();
    if lacks_query(file) {
        problems.push("has no query".to_owned());
    }
    problems.extend(find_state_problems(file));

    match &file.steps {
        Some(steps) if !steps.contains("$1") => {
            problems.push("has a steps query that doesn't use $1 (the saga id)".to_owned());
        }
        None if !file.expected_steps.is_empty() => {
            problems.push("has expected_steps, but no steps query".to_owned());
        }
        _ => {}
    }

    let unknown_profile = file
        .profiles
        .iter()
        .flatten()
        .find(|name| !profiles.contains(&name.as_str()));
    if let Some(name) = unknown_profile {
        problems.push(format!(
            "refers to the profile `{name}`, which does not exist"
        ));
    }
    problems
}

/// Whether the section needs a query but has none.
fn lacks_query(file: &SagaFile) -> bool {
    if let Some(query) = &file.query {
        return query.trim().is_empty();
    }

    // Without a query, the section extends one of the library's sagas, whose states and messages
    // are fixed.
    let states = [
        &file.running,
        &file.terminal,
        &file.succeeded,
        &file.compensating,
        &file.compensation_failed,
        &file.dead_end,
    ];
    file.messages.is_some() || states.iter().any(|states| !states.is_empty())
}

/// Finds states whose categories contradict each other.
fn find_state_problems(file: &SagaFile) -> Vec<String> {
    let mut problems = Vec::new();
    if let Some(state) = file
        .succeeded
        .iter()
        .find(|state| !file.terminal.contains(state))
    {
        problems.push(format!(
            "has the state `{state}` in succeeded, but not in terminal"
        ));
    }

    for (name, states) in [
        ("running", &file.running),
        ("compensating", &file.compensating),
        ("compensation_failed", &file.compensation_failed),
        ("dead_end", &file.dead_end),
    ] {
        if let Some(state) = first_common(states, &file.terminal) {
            problems.push(format!(
                "has the state `{state}` in both terminal and {name}"
            ));
        }
    }

    if let Some(state) = first_common(&file.compensating, &file.compensation_failed) {
        problems.push(format!(
            "has the state `{state}` in both compensating and compensation_failed"
        ));
    }
    problems
}

fn first_common<'s>(states: &'s [String], others: &[String]) -> Option<&'s String> {
    states.iter().find(|state| others.contains(state))
}
