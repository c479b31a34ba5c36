//! Lists the settings as rows for `config show`. Passwords are always masked.

use std::fmt::Display;
use std::path::PathBuf;
use std::time::Duration;

use super::origin::Sourced;
use super::resolve::Settings;
use super::target::ConnectTarget;
use crate::domain::judgement::{Judge, JudgementLimits};
use crate::domain::replay::late_types::MAY_ARRIVE_LATE;
use crate::domain::scope::ServiceScope;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SettingRow {
    /// The setting's name in snake_case.
    pub key: &'static str,
    pub value: Option<String>,
    /// The formatted [`super::Origin`] of the value, or `None` if there is no value.
    pub origin: Option<String>,
}

impl SettingRow {
    fn new(key: &'static str, value: String, origin: impl Display) -> Self {
        Self {
            key,
            value: Some(value),
            origin: Some(origin.to_string()),
        }
    }

    fn unset(key: &'static str) -> Self {
        Self {
            key,
            value: None,
            origin: None,
        }
    }
}

impl Settings {
    /// Lists every setting, in a fixed order.
    pub fn describe(&self) -> Vec<SettingRow> {
        let mut rows = vec![
            row("profile", self.profile.as_ref()),
            row("environment", self.environment.as_ref()),
        ];
        if self.production.is_some() {
            rows.push(row("production", self.production.as_ref()));
        }
        rows.extend(server_rows(&self.target));
        rows.extend(login_rows(&self.target));
        rows.extend(self.session_rows());
        rows.extend(self.file_rows());
        rows.extend(judgement_rows(self.judge.or_default()));
        rows
    }

    fn session_rows(&self) -> Vec<SettingRow> {
        vec![
            row_with("schema", Some(&self.schemas), format_scope),
            row("trace_url", self.trace_url.as_ref()),
            row("partial_view", Some(&self.partial_view)),
            row("max_attempts", Some(&self.max_attempts)),
            row("library_sagas", Some(&self.library_sagas)),
            duration_row("statement_timeout", Some(&self.statement_timeout)),
            duration_row("lock_timeout", Some(&self.lock_timeout)),
            duration_row("connect_timeout", Some(&self.connect_timeout)),
            duration_row("timeout", self.timeout.as_ref()),
            row("actor", self.actor.as_ref()),
            row("reason", self.reason.as_ref()),
            row("ticket", self.ticket.as_ref()),
        ]
    }

    /// The settings that come only from the configuration file.
    fn file_rows(&self) -> Vec<SettingRow> {
        let late_types = Some(self.late_types.or_default()).filter(|it| !it.value.0.is_empty());
        vec![
            duration_row("retention_items", self.item_retention.or_default().as_ref()),
            row("redact", Some(&self.redacts_output)),
            list_row("redact_keys", self.redact_keys.or_default(), String::as_str),
            list_row("invariants", self.invariants.or_default(), |invariant| {
                &invariant.name
            }),
            list_row("sagas", self.sagas.or_default(), |saga| &saga.name),
            row(MAY_ARRIVE_LATE, late_types),
        ]
    }
}

fn server_rows(target: &ConnectTarget) -> Vec<SettingRow> {
    let hosts = target.servers().map(|server| &server.host.value);
    let addresses = target
        .servers()
        .filter_map(|server| Some(server.address.as_ref()?.value));
    let ports = target.servers().map(|server| server.port.value);
    let load_balancing = if target.shuffle_servers.value {
        "random"
    } else {
        "disable"
    };

    // A list has the origin of its first element.
    let first_server = &target.server;
    vec![
        row_with("host", Some(&first_server.host), |_| {
            join_deduplicated(hosts)
        }),
        row_with("hostaddr", first_server.address.as_ref(), |_| {
            join_deduplicated(addresses)
        }),
        row_with("port", Some(&first_server.port), |_| {
            join_deduplicated(ports)
        }),
        row("target_session_attrs", Some(&target.wanted_server)),
        row_with("load_balance_hosts", Some(&target.shuffle_servers), |_| {
            load_balancing.to_owned()
        }),
    ]
}

fn login_rows(target: &ConnectTarget) -> Vec<SettingRow> {
    let password = target.servers().find_map(|server| server.password.as_ref());
    vec![
        row("database", Some(&target.database)),
        row("user", Some(&target.user)),
        row("password", password),
        row("sslmode", Some(&target.sslmode)),
        row_with("protection", Some(&target.sslmode), |_| {
            target.describe_protection().to_owned()
        }),
        row("sslrootcert", target.root_certificates.as_ref()),
        path_row("sslcert", target.client_certificate.as_ref()),
        path_row("sslkey", target.client_key.as_ref()),
        row_with("options", target.server_options.as_ref(), |options| {
            format_server_options(options)
        }),
    ]
}

/// Describes the error classification settings, listing rules by name.
fn judgement_rows(judge: &Judge) -> Vec<SettingRow> {
    let rules: Vec<&str> = judge.rules.iter().map(|rule| rule.name.as_str()).collect();
    let classify = if rules.is_empty() {
        SettingRow::unset("classify")
    } else {
        SettingRow::new("classify", rules.join(", "), "configuration file")
    };

    let limits = judge.limits;
    let default = JudgementLimits::default();
    vec![
        classify,
        limit_row("judgement_attempts", limits.attempts, default.attempts),
        limit_row(
            "judgement_same_error",
            limits.same_error,
            default.same_error,
        ),
        limit_row(
            "judgement_after_retries",
            limits.after_retries,
            default.after_retries,
        ),
    ]
}

fn limit_row<T: Copy + Display + PartialEq>(key: &'static str, value: T, default: T) -> SettingRow {
    let origin = if value == default {
        "default"
    } else {
        "configuration file"
    };
    SettingRow::new(key, value.to_string(), origin)
}

fn row<T: Display>(key: &'static str, setting: Option<&Sourced<T>>) -> SettingRow {
    row_with(key, setting, ToString::to_string)
}

fn duration_row(key: &'static str, setting: Option<&Sourced<Duration>>) -> SettingRow {
    row_with(key, setting, |duration| {
        humantime::format_duration(*duration).to_string()
    })
}

fn path_row(key: &'static str, setting: Option<&Sourced<PathBuf>>) -> SettingRow {
    row_with(key, setting, |path| path.display().to_string())
}

/// Lists items by name. An empty list counts as unset.
fn list_row<T>(key: &'static str, setting: &Sourced<Vec<T>>, name: fn(&T) -> &str) -> SettingRow {
    if setting.value.is_empty() {
        return SettingRow::unset(key);
    }

    let names: Vec<&str> = setting.value.iter().map(name).collect();
    SettingRow::new(key, names.join(", "), &setting.origin)
}

fn row_with<T>(
    key: &'static str,
    setting: Option<&Sourced<T>>,
    format: impl FnOnce(&T) -> String,
) -> SettingRow {
    match setting {
        Some(Sourced { value, origin }) => SettingRow::new(key, format(value), origin),
        None => SettingRow::unset(key),
    }
}

fn join_deduplicated<T: ToString>(values: impl Iterator<Item = T>) -> String {
    let mut values: Vec<String> = values.map(|value| value.to_string()).collect();
    values.dedup();
    values.join(",")
}

fn format_server_options(options: &[(String, String)]) -> String {
    options
        .iter()
        .map(|(name, value)| format!("{name}={value}"))
        .collect::<Vec<_>>()
        .join(" ")
}

fn format_scope(scope: &ServiceScope) -> String {
    match scope {
        ServiceScope::Only => "the only schema with wh_outbox".to_owned(),
        ServiceScope::Named(schemas) => schemas.join(", "),
        ServiceScope::All => "all".to_owned(),
    }
}
