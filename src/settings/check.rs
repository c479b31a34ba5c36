//! Collects all errors and warnings for `config check`, including those of inactive profiles. It
//! does not connect.

use std::path::Path;

use super::connection_string::ConnectionString;
use super::demo::is_demo;
use super::env::Env;
use super::file::{self, Configuration, ProfileFile, config_path};
use super::flags::SettingsFlags;
use super::lookup::Lookup;
use super::origin::{Origin, Sourced};
use super::passfile::is_open_to_others;
use super::problems::Problems;
use super::resolve::{Settings, connect_timeout_of, gather};
use super::{input, target};
use crate::error::Error;
use crate::input::limits::{SETTINGS_BYTES, read_file};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Severity {
    /// For information only.
    Fine,
    /// Works, but should be looked at.
    Warning,
    /// Commands fail with exit code 78 (or 2, for flags).
    Error,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    pub severity: Severity,
    /// What was found, with causes; never a password.
    pub message: String,
    /// What to do, each a sentence that starts with an imperative.
    pub remedies: Vec<String>,
}

impl Finding {
    fn new(severity: Severity, message: impl Into<String>) -> Self {
        Self {
            severity,
            message: message.into(),
            remedies: Vec::new(),
        }
    }

    fn from_error(error: &Error) -> Self {
        Self {
            severity: Severity::Error,
            message: error.with_causes(),
            remedies: error.hints().to_vec(),
        }
    }
}

pub fn check(flags: &SettingsFlags, env: &Env) -> Vec<Finding> {
    let mut findings = Vec::new();
    let mut of_file = Problems::default();
    findings.extend(check_file(env));

    if let Some(configuration) = file::load(env, &mut of_file) {
        findings.extend(check_profiles(flags, env, &configuration));
        findings.extend(check_invariants(&configuration));
    }

    // Report errors in the file even if this run would not need it.
    findings.extend(of_file.into_all().iter().map(Finding::from_error));
    let mut problems = Problems::default();
    let settings = gather(flags, env, &mut problems);
    let of_selection = problems
        .into_all()
        .iter()
        .map(Finding::from_error)
        .collect::<Vec<_>>();

    for finding in of_selection {
        // The active profile was already checked with the others.
        if !findings
            .iter()
            .any(|found| found.message == finding.message)
        {
            findings.push(finding);
        }
    }

    if flags.database_url.as_deref().is_some_and(holds_password) {
        let mut finding = Finding::new(
            Severity::Warning,
            "the password in --database-url is visible to other users of this machine",
        );
        finding
            .remedies
            .push("use WHIZBANG_DATABASE_URL, a profile or ~/.pgpass".to_owned());
        findings.push(finding);
    }

    if let Some(settings) = settings {
        findings.extend(
            settings
                .target
                .notes
                .iter()
                .map(|note| Finding::new(Severity::Warning, note)),
        );

        findings.push(Finding::new(Severity::Fine, target(&settings)));
        findings.push(Finding::new(Severity::Fine, settings.target.origins()));
        let protection = format!("the connection is {}", settings.target.protection());
        findings.push(Finding::new(Severity::Fine, protection));

        let rules: Vec<&str> = settings
            .judge
            .shown()
            .rules
            .iter()
            .map(|rule| rule.name.as_str())
            .collect();

        if !rules.is_empty() {
            let message = format!(
                "these rules classify errors before the built-in rules apply: {}",
                rules.join(", ")
            );
            findings.push(Finding::new(Severity::Fine, message));
        }
    }

    findings
}

fn target(settings: &Settings) -> String {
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

fn check_file(env: &Env) -> Option<Finding> {
    let path = config_path(env)?;
    let shown = env.display(&path);
    if !path.exists() {
        return Some(Finding::new(
            Severity::Fine,
            format!("no configuration file at {shown}"),
        ));
    }

    if is_exposed(&path) {
        let message = format!("{shown} contains a password and is readable by other users");
        let mut finding = Finding::new(Severity::Warning, message);
        finding.remedies.push(format!("run `chmod 600 {shown}`"));
        return Some(finding);
    }

    // `check` reports unreadable and invalid files.
    None
}

fn is_exposed(path: &Path) -> bool {
    let open = std::fs::metadata(path).is_ok_and(|metadata| is_open_to_others(&metadata));
    // Scan words rather than keys, because a file that does not parse still exposes its passwords.
    open && read_file(path, SETTINGS_BYTES).is_ok_and(|text| {
        text.split(['"', '\'', '\n'])
            .flat_map(|part| part.split(' ').chain([part]))
            .any(holds_password)
    })
}

fn holds_password(url: &str) -> bool {
    ConnectionString::parse(url, &Origin::Default).is_ok_and(|url| url.get("password").is_some())
}

/// Lists the invariants and reports references to unknown profiles.
fn check_invariants(configuration: &Configuration) -> Vec<Finding> {
    let Some(shown) = &configuration.shown else {
        return Vec::new();
    };

    let names: Vec<_> = configuration
        .invariants
        .iter()
        .filter_map(|known| known.name.as_deref())
        .collect();
    let mut findings = Vec::new();
    if !names.is_empty() {
        findings.push(Finding::new(
            Severity::Fine,
            format!("{shown} defines these invariants: {}", names.join(", ")),
        ));
    }

    for invariant in &configuration.invariants {
        for profile in invariant.profiles.iter().flatten() {
            if !is_demo(profile) && !configuration.profiles.contains_key(profile) {
                let name = invariant.name.as_deref().unwrap_or_default();
                let message = format!(
                    "invariant {name} in {shown} refers to the profile {profile}, which does not \
                     exist"
                );
                findings.push(Finding::new(Severity::Warning, message));
            }
        }
    }

    findings
}

/// Checks every profile. It runs no `url_command`; resolving the settings does that for the active
/// profile.
fn check_profiles(flags: &SettingsFlags, env: &Env, configuration: &Configuration) -> Vec<Finding> {
    let mut findings = Vec::new();
    let Some(shown) = configuration.shown.clone() else {
        return findings;
    };

    let names: Vec<_> = configuration.profiles.keys().map(String::as_str).collect();
    let listed = if names.is_empty() {
        "no profile".to_owned()
    } else {
        names.join(", ")
    };
    findings.push(Finding::new(
        Severity::Fine,
        format!("{shown} is readable and has {listed}"),
    ));

    if !configuration.sagas.is_empty() {
        let sagas = configuration
            .sagas
            .iter()
            .map(|(name, saga)| match &saga.profiles {
                Some(profiles) => format!("{name} (only for {})", profiles.join(", ")),
                None => name.clone(),
            });

        let message = format!(
            "{shown} defines these sagas: {}",
            sagas.collect::<Vec<_>>().join(", ")
        );
        findings.push(Finding::new(Severity::Fine, message));
    }

    if let Some(name) = &configuration.default_profile
        && !is_demo(&name.value)
        && !configuration.profiles.contains_key(&name.value)
        && (flags.profile.is_some() || flags.database_url.is_some())
    {
        let message = format!(
            "default_profile in {shown} refers to `{}`, which does not exist",
            name.value
        );
        findings.push(Finding::new(Severity::Error, message));
    }

    for (what, name) in configuration.classification.profiles() {
        if !is_demo(name) && !configuration.profiles.contains_key(name) {
            let message =
                format!("{what} in {shown} refers to the profile `{name}`, which does not exist");
            findings.push(Finding::new(Severity::Warning, message));
        }
    }

    for (name, profile) in &configuration.profiles {
        let origin = Origin::Profile {
            name: name.clone(),
            file: shown.clone(),
        };

        for finding in profile_problems(profile, origin, env)
            .into_all()
            .iter()
            .map(Finding::from_error)
        {
            // A bad variable affects every profile.
            if !findings.contains(&finding) {
                findings.push(finding);
            }
        }
    }

    findings
}

/// The errors that a command would report if it used this profile.
fn profile_problems(profile: &ProfileFile, origin: Origin, env: &Env) -> Problems {
    let mut problems = Problems::default();
    if let Some(schema) = &profile.schema {
        problems.keep(input::refuse_bad_name("schema", schema, &origin));
    }

    if let Some(timeout) = profile.statement_timeout {
        problems.keep(input::refuse_beyond_server(&Sourced::new(
            timeout,
            origin.clone(),
        )));
    }

    if let Some(url) = &profile.url
        && let Some(url) = problems.keep(ConnectionString::parse(url, &origin))
        && let Some(lookup) = problems.keep(Lookup::open(Some(&Sourced::new(url, origin)), env))
    {
        target::resolve(&lookup, env, &mut problems);
        problems.keep(connect_timeout_of(&lookup));
    }

    problems
}
