//! Collects all errors and warnings for `config check`, including those of inactive profiles. It
//! does not connect.

use std::collections::BTreeSet;
use std::path::Path;

use super::connection_string::ConnectionString;
use super::demo::is_demo;
use super::env::Env;
use super::file::{self, Configuration, ProfileFile, config_path};
use super::flags::ConnectionArgs;
use super::lookup::ParameterLookup;
use super::origin::{Origin, Sourced};
use super::problems::ConfigProblems;
use super::resolve::{Settings, resolve_collecting_problems, resolve_connect_timeout};
use super::risks::{ConfigRisk, list_risks, list_risks_of_all};
use super::{input, target};
use crate::domain::replay::late_types::MAY_ARRIVE_LATE;
use crate::domain::saga::SagaDefinition;
use crate::domain::saga::call::{SagaCallee, SagaProbe};
use crate::domain::saga::repair::CAPTURED;
use crate::error::Error;
use crate::input::limits::{MAX_SETTINGS_BYTES, read_file};
use crate::platform::environment::PASSWORD_FILE;
use crate::platform::files::is_open_to_others;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ConfigSeverity {
    /// For information only.
    Info,
    /// Commands work, but the setting should be reviewed.
    Warning,
    /// Commands fail with exit code 78 (or 2, for flags).
    Error,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigFinding {
    pub severity: ConfigSeverity,
    /// The problem with its causes. It never contains a password.
    pub message: String,
    /// Suggested fixes, each an imperative sentence.
    pub remedies: Vec<String>,
}

impl ConfigFinding {
    fn new(severity: ConfigSeverity, message: impl Into<String>) -> Self {
        Self {
            severity,
            message: message.into(),
            remedies: Vec::new(),
        }
    }

    fn info(message: impl Into<String>) -> Self {
        Self::new(ConfigSeverity::Info, message)
    }

    fn warning(message: impl Into<String>) -> Self {
        Self::new(ConfigSeverity::Warning, message)
    }

    fn from_error(error: &Error) -> Self {
        Self {
            severity: ConfigSeverity::Error,
            message: error.message_with_causes(),
            remedies: error.hints().to_vec(),
        }
    }

    fn from_risk(risk: ConfigRisk) -> Self {
        Self::warning(risk.message).with_remedy(risk.remedy)
    }

    fn with_remedy(mut self, remedy: impl Into<String>) -> Self {
        self.remedies.push(remedy.into());
        self
    }
}

pub fn check(flags: &ConnectionArgs, env: &Env) -> Vec<ConfigFinding> {
    let mut findings = Vec::new();
    findings.extend(check_file(env));

    // Report errors in the file even if this run would not need it.
    let mut file_problems = ConfigProblems::default();
    if let Some(configuration) = file::load(env, &mut file_problems) {
        findings.extend(check_configuration(flags, env, &configuration));
    }
    findings.extend(
        file_problems
            .into_all()
            .iter()
            .map(ConfigFinding::from_error),
    );

    let mut problems = ConfigProblems::default();
    let settings = resolve_collecting_problems(flags, env, &mut problems);
    findings.extend(problems.into_all().iter().map(ConfigFinding::from_error));

    if flags.database_url.as_deref().is_some_and(contains_password) {
        let message = "the password in --database-url is visible to other users of this machine";
        let remedy = format!("use WHIZBANG_DATABASE_URL, a profile or {PASSWORD_FILE}");
        findings.push(ConfigFinding::warning(message).with_remedy(remedy));
    }

    if let Some(settings) = settings {
        findings.extend(describe_settings(&settings));
    }

    // The active profile is checked twice, and a bad variable affects every profile.
    let mut seen = BTreeSet::new();
    findings.retain(|finding| seen.insert(finding.message.clone()));
    findings
}

fn describe_settings(settings: &Settings) -> Vec<ConfigFinding> {
    let target = &settings.target;
    let mut findings: Vec<ConfigFinding> =
        target.notes.iter().map(ConfigFinding::warning).collect();
    findings.push(ConfigFinding::info(describe_target(settings)));
    findings.push(ConfigFinding::info(target.describe_origins()));
    findings.push(ConfigFinding::info(format!(
        "the connection is {}",
        target.describe_protection()
    )));

    let rules = &settings.judge.or_default().rules;
    if !rules.is_empty() {
        let names: Vec<&str> = rules.iter().map(|rule| rule.name.as_str()).collect();
        findings.push(ConfigFinding::info(format!(
            "these rules classify errors before the built-in rules apply: {}",
            names.join(", ")
        )));
    }

    let late_types = &settings.late_types.or_default().value;
    if !late_types.0.is_empty() {
        // Two names in one string must not look like a list.
        let names = Vec::from_iter(late_types.0.iter().map(|name| format!("\"{name}\"")));
        let message = format!("these message types may arrive late: {}", names.join(", "));
        findings.push(ConfigFinding::info(message));
    }

    let sagas = &settings.sagas.or_default().value;
    findings.extend(sagas.iter().filter_map(check_sum_is_reported));
    findings.extend(
        list_risks(settings)
            .into_iter()
            .map(ConfigFinding::from_risk),
    );
    findings
}

/// Warns if no probe can return the sum that a compensation pays. Only running a command would show
/// what it returns.
fn check_sum_is_reported(saga: &SagaDefinition) -> Option<ConfigFinding> {
    let may_report_sum = |probe: &SagaProbe| match &probe.call.callee {
        SagaCallee::Sql(sql) => {
            // A status in quotes is no column.
            let sql = sql.to_lowercase().replace("'captured'", "");
            sql.contains(CAPTURED) || sql.contains("select *") || sql.contains(".*")
        }
        SagaCallee::Command(_) => true,
    };
    let is_about_money = saga.query.to_lowercase().contains("amount");
    if saga.compensate.is_none() || !is_about_money || saga.probes.iter().any(may_report_sum) {
        return None;
    }

    let message = format!(
        "no probe of saga.{} returns `{CAPTURED}`, so an approval may not bind the sum that is paid",
        saga.name
    );
    let remedy =
        format!("return the sum from the payment's probe, as in `sum(amount) AS {CAPTURED}`");
    Some(ConfigFinding::warning(message).with_remedy(remedy))
}

fn describe_target(settings: &Settings) -> String {
    let target = &settings.target;
    match &settings.profile {
        Some(profile) => {
            format!(
                "commands connect to {target} (profile {}, from {})",
                profile.value, profile.origin
            )
        }
        None => format!("commands connect to {target} (no profile)"),
    }
}

fn check_file(env: &Env) -> Option<ConfigFinding> {
    let path = config_path(env)?;
    let display_path = env.display_path(&path);
    if !path.exists() {
        return Some(ConfigFinding::info(format!(
            "no configuration file at {display_path}"
        )));
    }

    if exposes_password(&path) {
        let message = format!("{display_path} contains a password and is readable by other users");
        return Some(
            ConfigFinding::warning(message).with_remedy(format!("run `chmod 600 {display_path}`")),
        );
    }

    // `check` reports unreadable and invalid files.
    None
}

/// Whether the file contains a password and other users can read it.
fn exposes_password(path: &Path) -> bool {
    if !std::fs::metadata(path).is_ok_and(|metadata| is_open_to_others(&metadata)) {
        return false;
    }
    let Ok(text) = read_file(path, MAX_SETTINGS_BYTES) else {
        return false;
    };

    // Scan words rather than keys, because a file that does not parse still exposes its passwords.
    text.split(['"', '\'', '\n'])
        .flat_map(|part| part.split(' ').chain([part]))
        .any(contains_password)
}

fn contains_password(url: &str) -> bool {
    ConnectionString::parse(url, &Origin::Default).is_ok_and(|url| url.get("password").is_some())
}

fn check_configuration(
    flags: &ConnectionArgs,
    env: &Env,
    configuration: &Configuration,
) -> Vec<ConfigFinding> {
    let Some(display_path) = &configuration.display_path else {
        return Vec::new();
    };

    let mut findings = describe_contents(configuration, display_path);
    findings.extend(check_profile_references(flags, configuration, display_path));
    findings.extend(check_profiles(env, configuration, display_path));
    findings.extend(check_invariants(configuration, display_path));
    findings.extend(check_webhooks(configuration));
    findings.extend(
        list_risks_of_all(configuration)
            .into_iter()
            .map(ConfigFinding::from_risk),
    );
    findings
}

/// Lists the profiles and the sagas.
fn describe_contents(configuration: &Configuration, display_path: &str) -> Vec<ConfigFinding> {
    let names: Vec<_> = configuration.profiles.keys().map(String::as_str).collect();
    let profiles = match names.as_slice() {
        [] => "no profile".to_owned(),
        [name] => format!("the profile {name}"),
        _ => format!("the profiles {}", names.join(", ")),
    };
    let mut findings = vec![ConfigFinding::info(format!(
        "{display_path} is readable and has {profiles}"
    ))];

    let sagas: Vec<String> = configuration
        .sagas
        .iter()
        .map(|(name, saga)| match &saga.profiles {
            Some(profiles) => format!("{name} (only for {})", profiles.join(", ")),
            None => name.clone(),
        })
        .collect();
    if !sagas.is_empty() {
        let message = format!("{display_path} defines these sagas: {}", sagas.join(", "));
        findings.push(ConfigFinding::info(message));
    }
    findings
}

fn profile_exists(configuration: &Configuration, name: &str) -> bool {
    is_demo(name) || configuration.profiles.contains_key(name)
}

/// Reports unknown profiles in `default_profile` and in the sections about message types.
fn check_profile_references(
    flags: &ConnectionArgs,
    configuration: &Configuration,
    display_path: &str,
) -> Vec<ConfigFinding> {
    let mut findings = Vec::new();
    if let Some(name) = &configuration.default_profile
        && !profile_exists(configuration, &name.value)
        && (flags.profile.is_some() || flags.database_url.is_some())
    {
        let message = format!(
            "default_profile in {display_path} refers to `{}`, which does not exist",
            name.value
        );
        findings.push(ConfigFinding::new(ConfigSeverity::Error, message));
    }

    let mut references = configuration.classification.profile_references();
    for section in &configuration.late_types {
        let names = section.profiles.iter().flatten();
        references.extend(names.map(|name| (MAY_ARRIVE_LATE.to_owned(), name.as_str())));
    }
    for (section, name) in references {
        if !profile_exists(configuration, name) {
            findings.push(ConfigFinding::warning(format!(
                "{section} in {display_path} refers to the profile `{name}`, which does not exist"
            )));
        }
    }
    findings
}

/// Checks every profile without running its `url_command`. Only the active profile's command is
/// run, when the settings are resolved.
fn check_profiles(
    env: &Env,
    configuration: &Configuration,
    display_path: &str,
) -> Vec<ConfigFinding> {
    let mut findings = Vec::new();
    for (name, profile) in &configuration.profiles {
        let origin = Origin::Profile {
            name: name.clone(),
            file: display_path.to_owned(),
        };

        let problems = collect_profile_problems(profile, origin, env).into_all();
        findings.extend(problems.iter().map(ConfigFinding::from_error));
    }
    findings
}

/// Lists the invariants and reports references to unknown profiles.
fn check_invariants(configuration: &Configuration, display_path: &str) -> Vec<ConfigFinding> {
    let mut findings = Vec::new();
    let names: Vec<_> = configuration
        .invariants
        .iter()
        .filter_map(|invariant| invariant.name.as_deref())
        .collect();
    if !names.is_empty() {
        let message = format!(
            "{display_path} defines these invariants: {}",
            names.join(", ")
        );
        findings.push(ConfigFinding::info(message));
    }

    for invariant in &configuration.invariants {
        let name = invariant.name.as_deref().unwrap_or_default();
        for profile in invariant.profiles.iter().flatten() {
            if !profile_exists(configuration, profile) {
                findings.push(ConfigFinding::warning(format!(
                    "invariant {name} in {display_path} refers to the profile {profile}, which \
                     does not exist"
                )));
            }
        }
    }
    findings
}

/// Checks every webhook without running its commands.
fn check_webhooks(configuration: &Configuration) -> Vec<ConfigFinding> {
    configuration
        .webhooks
        .iter()
        .flat_map(|(name, webhook)| webhook.problems(name).into_all())
        .map(|problem| ConfigFinding::from_error(&problem))
        .collect()
}

/// Collects the errors that a command would report if it used this profile.
fn collect_profile_problems(profile: &ProfileFile, origin: Origin, env: &Env) -> ConfigProblems {
    let mut problems = ConfigProblems::default();
    if let Some(schema) = &profile.schema {
        problems.ok_or_record(input::validate_schema(schema, &origin));
    }

    if let Some(timeout) = profile.statement_timeout {
        let timeout = Sourced::new(timeout, origin.clone());
        problems.ok_or_record(input::validate_server_timeout(&timeout));
    }

    if let Some(url) = &profile.url
        && let Some(url) = problems.ok_or_record(ConnectionString::parse_with_overrides(
            url,
            &origin,
            &profile.parameters,
        ))
        && let Some(lookup) =
            problems.ok_or_record(ParameterLookup::open(Some(&Sourced::new(url, origin)), env))
    {
        target::resolve(&lookup, env, &mut problems);
        problems.ok_or_record(resolve_connect_timeout(&lookup));
    }

    problems
}
