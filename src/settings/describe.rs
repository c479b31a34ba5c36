//! The settings as rows, for `config show`. Never shows a password.

use std::time::Duration;

use super::origin::Sourced;
use super::resolve::Settings;
use crate::domain::judgement::{Judge, Limits};
use crate::domain::scope::Scope;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SettingRow {
    /// The setting's name in snake_case.
    pub key: &'static str,
    pub value: Option<String>,
    /// Where it came from, see [`super::Origin`]; `None` if there is no value.
    pub origin: Option<String>,
}

impl Settings {
    /// Every setting, in a fixed order.
    pub fn describe(&self) -> Vec<SettingRow> {
        let target = &self.target;
        vec![
            row("profile", self.profile.as_ref(), String::clone),
            row("environment", self.environment.as_ref(), String::clone),
            row("host", Some(&target.server.host), |_| {
                listed(target.servers().map(|server| &server.host.value))
            }),
            row("hostaddr", target.server.address.as_ref(), |_| {
                listed(
                    target
                        .servers()
                        .filter_map(|server| Some(server.address.as_ref()?.value)),
                )
            }),
            row("port", Some(&target.server.port), |_| {
                listed(target.servers().map(|server| server.port.value))
            }),
            row(
                "target_session_attrs",
                Some(&target.wanted),
                ToString::to_string,
            ),
            row("load_balance_hosts", Some(&target.shuffled), |shuffled| {
                if *shuffled { "random" } else { "disable" }.to_owned()
            }),
            row("database", Some(&target.database), String::clone),
            row("user", Some(&target.user), String::clone),
            row(
                "password",
                target.servers().find_map(|server| server.password.as_ref()),
                ToString::to_string,
            ),
            row("sslmode", Some(&target.sslmode), ToString::to_string),
            row("protection", Some(&target.sslmode), |_| {
                target.protection().to_owned()
            }),
            row(
                "sslrootcert",
                target.root_certificates.as_ref(),
                ToString::to_string,
            ),
            row("sslcert", target.client_certificate.as_ref(), |path| {
                path.display().to_string()
            }),
            row("sslkey", target.client_key.as_ref(), |path| {
                path.display().to_string()
            }),
            row("options", target.server_options.as_ref(), |options| {
                server_options(options)
            }),
            row("schema", Some(&self.schemas), schemas),
            row("trace_url", self.trace_url.as_ref(), String::clone),
            row(
                "partial_view",
                Some(&self.partial_view),
                ToString::to_string,
            ),
            row(
                "library_sagas",
                Some(&self.library_sagas),
                ToString::to_string,
            ),
            row("statement_timeout", Some(&self.statement_timeout), duration),
            row("lock_timeout", Some(&self.lock_timeout), duration),
            row("connect_timeout", Some(&self.connect_timeout), duration),
            row("timeout", self.timeout.as_ref(), duration),
            row("actor", self.actor.as_ref(), String::clone),
            row("reason", self.reason.as_ref(), String::clone),
            row("ticket", self.ticket.as_ref(), String::clone),
            row(
                "retention_items",
                self.retention_items.shown().as_ref(),
                duration,
            ),
            row(
                "redact_keys",
                Some(self.redact_keys.shown()).filter(|keys| !keys.value.is_empty()),
                |keys| keys.join(", "),
            ),
            row(
                "invariants",
                Some(self.invariants.shown()).filter(|known| !known.value.is_empty()),
                |known| {
                    known
                        .iter()
                        .map(|invariant| invariant.name.as_str())
                        .collect::<Vec<_>>()
                        .join(", ")
                },
            ),
            row(
                "sagas",
                Some(self.sagas.shown()).filter(|sagas| !sagas.value.is_empty()),
                |sagas| {
                    sagas
                        .iter()
                        .map(|saga| saga.name.as_str())
                        .collect::<Vec<_>>()
                        .join(", ")
                },
            ),
        ]
        .into_iter()
        .chain(judgement(self.judge.shown()))
        .collect()
    }
}

/// Describes the error classification settings, listing rules by name.
fn judgement(judge: &Judge) -> [SettingRow; 4] {
    let row = |key, value: String, standard: bool| {
        let origin = if standard {
            "default"
        } else {
            "configuration file"
        };

        SettingRow {
            key,
            value: Some(value),
            origin: Some(origin.to_owned()),
        }
    };

    let limits = judge.limits;
    let standard = Limits::default();
    let rules: Vec<&str> = judge.rules.iter().map(|rule| rule.name.as_str()).collect();
    let classify = match rules[..] {
        [] => SettingRow {
            key: "classify",
            value: None,
            origin: None,
        },
        _ => row("classify", rules.join(", "), false),
    };

    [
        classify,
        row(
            "judgement_attempts",
            limits.attempts.to_string(),
            limits.attempts == standard.attempts,
        ),
        row(
            "judgement_same_error",
            limits.same_error.to_string(),
            limits.same_error == standard.same_error,
        ),
        row(
            "judgement_after_retries",
            limits.after_retries.to_string(),
            limits.after_retries == standard.after_retries,
        ),
    ]
}

fn row<T>(
    key: &'static str,
    setting: Option<&Sourced<T>>,
    show: impl FnOnce(&T) -> String,
) -> SettingRow {
    match setting {
        Some(Sourced { value, origin }) => SettingRow {
            key,
            value: Some(show(value)),
            origin: Some(origin.to_string()),
        },
        None => SettingRow {
            key,
            value: None,
            origin: None,
        },
    }
}

fn listed<T: ToString>(values: impl Iterator<Item = T>) -> String {
    let mut values: Vec<String> = values.map(|value| value.to_string()).collect();
    values.dedup();
    values.join(",")
}

fn duration(duration: &Duration) -> String {
    humantime::format_duration(*duration).to_string()
}

fn server_options(options: &[(String, String)]) -> String {
    options
        .iter()
        .map(|(name, value)| format!("{name}={value}"))
        .collect::<Vec<_>>()
        .join(" ")
}

fn schemas(choice: &Scope) -> String {
    match choice {
        Scope::Only => "the only schema with wh_outbox".to_owned(),
        Scope::Named(schemas) => schemas.join(", "),
        Scope::All => "all".to_owned(),
    }
}
