//! Validates `[saga.NAME]` sections and turns them into [`Definition`]s. It does not check that the
//! queries run.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::de::IntoDeserializer;
use serde::{Deserialize, Deserializer};
use toml::Spanned;
use toml::de::{DeTable, DeValue};

use super::file::{Fault, duration, key_problem, key_problems, wrong_type};
use crate::domain::invariant::RepairPolicy;
use crate::domain::saga::call::{Call, Callee, Probe, REPAIR_KEY, SAGA_ID};
use crate::domain::saga::{Definition, Messages};

/// The default timeout of a probe or other call.
const CALL_TIMEOUT: Duration = Duration::from_secs(10);
/// The default settle time.
const SETTLE: Duration = Duration::from_secs(300);

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct SagaFile {
    query: Option<String>,
    #[serde(default, deserialize_with = "duration")]
    timeout: Option<Duration>,
    #[serde(default)]
    terminal: Vec<String>,
    #[serde(default)]
    succeeded: Vec<String>,
    #[serde(default)]
    compensating: Vec<String>,
    #[serde(default)]
    compensation_failed: Vec<String>,
    #[serde(default)]
    dead_end: Vec<String>,
    #[serde(default, deserialize_with = "duration")]
    sla: Option<Duration>,
    #[serde(default, deserialize_with = "duration")]
    no_progress: Option<Duration>,
    #[serde(default, deserialize_with = "messages")]
    messages: Option<Messages>,
    steps: Option<String>,
    #[serde(default)]
    expected_steps: Vec<String>,
    #[serde(default)]
    probes: BTreeMap<String, CallFile>,
    #[serde(default, deserialize_with = "policy")]
    repair: Option<RepairPolicy>,
    #[serde(default, deserialize_with = "duration")]
    settle: Option<Duration>,
    compensate: Option<CallFile>,
    complete: Option<CallFile>,
    /// The profiles that this saga applies to. `None` means always, even without a profile.
    pub profiles: Option<Vec<String>>,
}

/// A probe, or a call that compensates or completes a saga.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct CallFile {
    sql: Option<String>,
    command: Option<Vec<String>>,
    #[serde(default, deserialize_with = "duration")]
    timeout: Option<Duration>,
}

fn messages<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Messages>, D::Error> {
    String::deserialize(deserializer)?
        .parse()
        .map(Some)
        .map_err(serde::de::Error::custom)
}

fn policy<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<RepairPolicy>, D::Error> {
    String::deserialize(deserializer)?
        .parse()
        .map(Some)
        .map_err(serde::de::Error::custom)
}

impl SagaFile {
    /// Builds the definition. Call this only after [`problems`] has found nothing.
    pub(super) fn definition(self, name: String) -> Definition {
        let probe = |(name, file): (String, CallFile)| {
            Some(Probe {
                name,
                call: file.call()?,
            })
        };

        let mapping = match self.query {
            None => Definition::of_library(name),
            Some(query) => Definition {
                name,
                query,
                terminal: self.terminal,
                succeeded: self.succeeded,
                compensating: self.compensating,
                compensation_failed: self.compensation_failed,
                dead_end: self.dead_end,
                messages: self.messages,
                ..Definition::default()
            },
        };

        Definition {
            timeout: self.timeout,
            sla: self.sla,
            no_progress: self.no_progress.or(mapping.no_progress),
            steps: self.steps,
            expected_steps: self.expected_steps,
            probes: self.probes.into_iter().filter_map(probe).collect(),
            repair: self.repair,
            settle: self.settle.unwrap_or(SETTLE),
            compensate: self.compensate.and_then(CallFile::call),
            complete: self.complete.and_then(CallFile::call),
            ..mapping
        }
    }
}

impl CallFile {
    fn call(self) -> Option<Call> {
        let what = match (self.sql, self.command) {
            (Some(sql), _) => Callee::Sql(sql),
            (None, Some(command)) => Callee::Command(command),
            (None, None) => return None,
        };

        Some(Call {
            what,
            timeout: self.timeout.unwrap_or(CALL_TIMEOUT),
        })
    }

    /// Validates the call. `changes` means that it has side effects and therefore needs the repair
    /// key.
    fn problem(&self, changes: bool) -> Option<String> {
        let has = |place: &str| {
            self.command
                .iter()
                .flatten()
                .skip(1)
                .any(|argument| argument.contains(place))
        };

        match (&self.sql, &self.command) {
            (Some(_), Some(_)) => {
                return Some("has both sql and command; only one is allowed".to_owned());
            }
            (None, None) => return Some("has neither sql nor command".to_owned()),
            (Some(sql), None) if sql.trim().is_empty() => {
                return Some("has an empty sql value".to_owned());
            }
            (Some(sql), None) if !sql.contains("$1") => {
                return Some("has sql that doesn't use $1 (the saga id)".to_owned());
            }
            (Some(_), None) => return None,
            (None, Some(command)) => {
                let program = command.first().map_or("", String::as_str);
                if program.trim().is_empty()
                    || program.contains(SAGA_ID)
                    || program.contains(REPAIR_KEY)
                {
                    return Some(
                        "has a command that does not start with a program name".to_owned(),
                    );
                }
            }
        }

        if !has(SAGA_ID) {
            return Some(format!("has a command without {SAGA_ID} in its arguments"));
        }

        match (changes, has(REPAIR_KEY)) {
            // Without the key, the receiver cannot tell a retry from a second repair.
            (true, false) => Some(format!(
                "has a command without {REPAIR_KEY} in its arguments"
            )),
            (false, true) => Some(format!(
                "has {REPAIR_KEY} in its arguments, which is not available to probes"
            )),
            _ => None,
        }
    }
}

/// Validates the tables under `saga`. `profiles` lists the profiles that exist.
pub(super) fn problems(sagas: &DeTable<'_>, profiles: &[&str], faults: &mut Vec<Fault>) {
    for (name, saga) in sagas.iter() {
        let at = name.span().start;
        let path = format!("saga.{}", name.get_ref());
        let plain = |c: char| c.is_alphanumeric() || "-_.".contains(c);
        if name.get_ref().is_empty() || !name.get_ref().chars().all(plain) {
            faults.push(Fault::new(
                at,
                "a saga name can only contain letters, digits, `-`, `_` and `.`",
            ));
        }

        let DeValue::Table(keys) = saga.get_ref() else {
            faults.push(wrong_type(at, &path, saga.get_ref(), "a table"));
            continue;
        };

        let before = faults.len();
        for (key, value) in keys.iter() {
            let within = format!("{path}.{}", key.get_ref());
            match (key.get_ref().as_ref(), value.get_ref()) {
                ("probes", DeValue::Table(probes)) => {
                    for (name, probe) in probes.iter() {
                        let path = format!("{within}.{}", name.get_ref());
                        call_problems(name.span().start, probe, &path, false, faults);
                    }
                }
                ("compensate" | "complete", _) => {
                    call_problems(key.span().start, value, &within, true, faults);
                }
                (name, _) => key_problem::<SagaFile>(name, key, value, &path, faults),
            }
        }

        if faults.len() == before
            && let Ok(file) = SagaFile::deserialize(saga.clone().into_deserializer())
        {
            let wrong = section_problems(&file, profiles);
            faults.extend(
                wrong
                    .into_iter()
                    .map(|wrong| Fault::new(at, format!("{path} {wrong}"))),
            );
        }
    }
}

fn call_problems(
    at: usize,
    call: &Spanned<DeValue<'_>>,
    path: &str,
    changes: bool,
    faults: &mut Vec<Fault>,
) {
    let DeValue::Table(keys) = call.get_ref() else {
        faults.push(wrong_type(at, path, call.get_ref(), "a table"));
        return;
    };

    let before = faults.len();
    key_problems::<CallFile>(keys, path, faults);
    if faults.len() == before
        && let Ok(file) = CallFile::deserialize(call.clone().into_deserializer())
        && let Some(wrong) = file.problem(changes)
    {
        faults.push(Fault::new(at, format!("{path} {wrong}")));
    }
}

/// Validates a saga section as a whole.
fn section_problems(file: &SagaFile, profiles: &[&str]) -> Vec<String> {
    let mut wrong = Vec::new();
    // Without a query, the section extends one of the library's sagas, whose states and messages
    // are fixed.
    let states = [
        &file.terminal,
        &file.succeeded,
        &file.compensating,
        &file.compensation_failed,
        &file.dead_end,
    ];
    let has_mapping = file.messages.is_some() || states.iter().any(|states| !states.is_empty());

    if file
        .query
        .as_deref()
        .map_or(has_mapping, |query| query.trim().is_empty())
    {
        wrong.push("has no query".to_owned());
    }

    let contained = |states: &[String], others: &[String]| {
        states.iter().find(|state| others.contains(state)).cloned()
    };

    if let Some(state) = file
        .succeeded
        .iter()
        .find(|state| !file.terminal.contains(state))
    {
        wrong.push(format!(
            "has the state `{state}` in succeeded, but not in terminal"
        ));
    }

    for (name, states) in [
        ("compensating", &file.compensating),
        ("compensation_failed", &file.compensation_failed),
        ("dead_end", &file.dead_end),
    ] {
        if let Some(state) = contained(states, &file.terminal) {
            wrong.push(format!(
                "has the state `{state}` in both terminal and {name}"
            ));
        }
    }

    if let Some(state) = contained(&file.compensating, &file.compensation_failed) {
        wrong.push(format!(
            "has the state `{state}` in both compensating and compensation_failed"
        ));
    }

    if file
        .steps
        .as_deref()
        .is_some_and(|steps| !steps.contains("$1"))
    {
        wrong.push("has a steps query that doesn't use $1 (the saga id)".to_owned());
    }

    if file.steps.is_none() && !file.expected_steps.is_empty() {
        wrong.push("has expected_steps, but no steps query".to_owned());
    }

    let unknown = |name: &&String| !profiles.contains(&name.as_str());
    if let Some(name) = file.profiles.iter().flatten().find(unknown) {
        wrong.push(format!(
            "refers to the profile `{name}`, which does not exist"
        ));
    }

    wrong
}
