//! Resolves the settings from flags, the environment and the configuration file.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use super::env::Env;
use super::file::{self, Configuration, ProfileFile};
use super::file_setting::FileSetting;
use super::flags::ConnectionArgs;
use super::invariant::InvariantFile;
use super::late_types;
use super::lookup::ParameterLookup;
use super::origin::{Origin, Sourced};
use super::problems::ConfigProblems;
use super::profile::{self, SelectedSource, applies_to};
use super::rival::{self, RivalVariable};
use super::saga::SagaFile;
use super::target::{self, ConnectTarget};
use super::variables::VARIABLES;
use super::{demo, input};
use crate::domain::attempt_limit::AttemptLimits;
use crate::domain::invariant::Invariant;
use crate::domain::judgement::Judge;
use crate::domain::redact::Redactor;
use crate::domain::replay::late_types::LateTypes;
use crate::domain::saga::SagaDefinition;
use crate::domain::scope::ServiceScope;
use crate::error::{Error, Result};
use crate::input::audit_text::AuditText;

const PRODUCTION: &str = "production";

const DEFAULT_STATEMENT_TIMEOUT: Duration = Duration::from_secs(30);
const DEFAULT_LOCK_TIMEOUT: Duration = Duration::from_secs(2);
const DEFAULT_CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// All settings, each with its origin.
#[derive(Clone, Debug)]
pub struct Settings {
    pub target: ConnectTarget,
    pub profile: Option<Sourced<String>>,
    pub environment: Option<Sourced<String>>,
    /// Whether this is production, if the profile or the database says so.
    pub production: Option<Sourced<bool>>,
    /// The variable that contradicts the default profile, if that profile is in use.
    pub rival_variable: Option<RivalVariable>,
    pub schemas: Sourced<ServiceScope>,
    /// The template for links to a message's trace.
    pub trace_url: Option<Sourced<String>>,
    /// Whether row-level security is meant to hide rows from this role.
    pub partial_view: Sourced<bool>,
    /// The service's limits of attempts.
    pub max_attempts: Sourced<AttemptLimits>,
    /// Whether to look for the library's own sagas.
    pub library_sagas: Sourced<bool>,
    /// Whether everything that is printed is redacted.
    pub redacts_output: Sourced<bool>,
    /// The timeout for each statement, between 1 ms and 24 days.
    pub statement_timeout: Sourced<Duration>,
    /// How long to wait for a lock, between 1 ms and 24 days.
    pub lock_timeout: Sourced<Duration>,
    /// The timeout for connecting and logging in to each server.
    pub connect_timeout: Sourced<Duration>,
    /// The timeout for the whole command.
    pub timeout: Option<Sourced<Duration>>,
    /// The name that the audit log records alongside the OS user.
    pub actor: Option<Sourced<String>>,
    /// The default for `--reason`, from `WHIZBANG_REASON`.
    pub reason: Option<Sourced<String>>,
    /// The default for `--ticket`, from `WHIZBANG_TICKET`.
    pub ticket: Option<Sourced<String>>,
    /// How long the saved rows of operations are kept.
    pub item_retention: FileSetting<Option<Sourced<Duration>>>,
    /// Keys whose values are redacted besides the built-in ones.
    pub redact_keys: FileSetting<Sourced<Vec<String>>>,
    /// The invariants that apply to the active profile.
    pub invariants: FileSetting<Sourced<Vec<Invariant>>>,
    /// The saga definitions that apply to the active profile, sorted by name.
    pub sagas: FileSetting<Sourced<Vec<SagaDefinition>>>,
    /// The types that may arrive late, in the active profile.
    pub late_types: FileSetting<Sourced<LateTypes>>,
    /// The rules and thresholds for classifying errors.
    pub judge: FileSetting<Arc<Judge>>,
    /// The error in the configuration file, if this run continues without the file. Every
    /// `FileSetting` is then unknown.
    pub config_file_error: Option<Arc<str>>,
}

impl Settings {
    /// Builds a redactor for the built-in keys and, if the configuration is readable, its keys too.
    pub fn redactor(&self) -> Redactor {
        Redactor::with_defaults(&self.redact_keys.or_default().value)
    }

    /// Whether the database is the demo's, where no service is running.
    pub fn is_demo(&self) -> bool {
        self.profile
            .as_ref()
            .is_some_and(|name| demo::is_demo(&name.value))
    }

    /// Whether the profile says that it is production, or else its environment begins with that.
    pub fn is_production(&self) -> bool {
        match &self.production {
            Some(production) => production.value,
            None => self
                .environment
                .as_ref()
                .is_some_and(|environment| begins_with_production(&environment.value)),
        }
    }

    /// The environments whose approval rules apply. The one that the profile states comes first.
    pub fn environment_names(&self) -> Vec<String> {
        let production = self.is_production().then(|| PRODUCTION.to_owned());
        let own = self
            .environment
            .as_ref()
            .map(|it| environment_name(&it.value));
        let own = own.filter(|name| name != PRODUCTION);
        match self.production {
            Some(_) => production.into_iter().chain(own).collect(),
            None => own.into_iter().chain(production).collect(),
        }
    }

    /// `production`, or else the profile's own environment.
    pub fn environment_name(&self) -> Option<String> {
        if self.is_production() {
            return Some(PRODUCTION.to_owned());
        }
        self.environment_names().pop()
    }

    /// Replaces what the profile says about its environment.
    pub fn adopt_environment(&mut self, environment: Sourced<String>) {
        self.environment = Some(environment);
        self.production = None;
    }
}

/// Keeps the sagas that apply to `profile`.
pub(super) fn active_sagas(
    sections: BTreeMap<String, SagaFile>,
    profile: Option<&str>,
) -> Vec<SagaDefinition> {
    sections
        .into_iter()
        .filter(|(_, section)| applies_to(section.profiles.as_deref(), profile))
        .map(|(name, section)| section.into_definition(name))
        .collect()
}

/// Keeps the invariants that apply to `profile`.
pub(super) fn active_invariants(
    sections: Vec<InvariantFile>,
    profile: Option<&str>,
) -> Vec<Invariant> {
    sections
        .into_iter()
        .filter_map(|section| section.into_invariant(profile))
        .collect()
}

/// Normalises an environment for use in rules: lower case, with aliases mapped to `production`.
pub fn environment_name(environment: &str) -> String {
    if is_production(environment) {
        PRODUCTION.to_owned()
    } else {
        environment.to_lowercase()
    }
}

/// Whether an environment is production. Common aliases count, so that an abbreviation does not
/// bypass the production prompt.
pub(super) fn is_production(environment: &str) -> bool {
    [PRODUCTION, "prod", "prd", "live"]
        .iter()
        .any(|name| environment.eq_ignore_ascii_case(name))
}

/// Whether the first word of an environment names production, as in `prod-eu`.
fn begins_with_production(environment: &str) -> bool {
    let mut words = environment.split(|c: char| !c.is_alphabetic());
    words.next().is_some_and(is_production)
}

/// Resolves all settings. Reads the configuration and password files, and runs the profile's
/// `url_command`.
///
/// Conflicting or out-of-range flags are usage errors; anything else is a configuration error. No
/// message contains a password.
pub fn resolve(flags: &ConnectionArgs, env: &Env) -> Result<Settings> {
    let mut problems = ConfigProblems::default();
    let settings = resolve_collecting_problems(flags, env, &mut problems);
    match (problems.into_first(), settings) {
        (Some(problem), _) => Err(problem),
        (None, Some(settings)) => Ok(settings),
        (None, None) => Err(Error::bug("settings are missing, but no problem was found")),
    }
}

/// Like [`resolve()`], but collects as many problems as it can.
pub(super) fn resolve_collecting_problems(
    flags: &ConnectionArgs,
    env: &Env,
    problems: &mut ConfigProblems,
) -> Option<Settings> {
    // Variables meant for other databases must not break the demo.
    let is_demo = demo::is_selected(flags, env);
    let mut env = env.clone();
    if is_demo {
        env = env.without_vars(demo::configures_another_database);
    }
    let env = &env;
    check_variable_encoding(env, problems);

    let mut file_problems = ConfigProblems::default();
    let configuration = if is_demo {
        Some(Configuration::default())
    } else {
        file::load(env, &mut file_problems)
    };

    // During an outage, a typo in the file must not block a connection that does not need the file.
    let mut file_error = None;
    if profile::needs_configuration(flags, env) {
        problems.append(file_problems);
    } else if let Some(problem) = file_problems.into_first() {
        file_error = Some(Arc::from(problem.message_with_causes()));
    }

    let mut selected =
        profile::select(flags, env, configuration.as_ref(), problems).unwrap_or_default();
    let configuration = selected.demo.take().or(configuration).unwrap_or_default();
    let (lookup, target) = resolve_target(&selected, env, problems);

    let sources = SettingSources {
        flags,
        env,
        selected,
        lookup,
        file_error,
    };
    sources.into_settings(target, configuration, problems)
}

fn check_variable_encoding(env: &Env, problems: &mut ConfigProblems) {
    for name in VARIABLES.iter().map(|variable| variable.name) {
        // HOME is a path, so it need not be UTF-8.
        if name != "HOME" && env.is_invalid_utf8(name) {
            problems.push(Error::config(format!("{name} is not valid UTF-8")));
        }
    }
}

/// Resolves the target. The lookup is returned even if that fails, so that the other settings can
/// still be checked.
fn resolve_target<'e>(
    selected: &SelectedSource,
    env: &'e Env,
    problems: &mut ConfigProblems,
) -> (ParameterLookup<'e>, Option<ConnectTarget>) {
    // Without the requested profile or URL, we would resolve the wrong target.
    let url = selected.url.as_ref();
    let lookup = if problems.is_empty() {
        problems.ok_or_record(ParameterLookup::open(url, env))
    } else {
        None
    };
    let Some(lookup) = lookup else {
        return (ParameterLookup::without_service(url, env), None);
    };

    let mut target = target::resolve(&lookup, env, problems);
    if let Some(profile) = &selected.profile {
        target = target.map(|target| profile.add_password_command(target, env));
    }
    (lookup, target)
}

/// Reads libpq's `connect_timeout`.
pub(super) fn resolve_connect_timeout(lookup: &ParameterLookup<'_>) -> Result<Sourced<Duration>> {
    let Some(Sourced { value, origin }) = lookup.value("connect_timeout") else {
        return Ok(Sourced::default(DEFAULT_CONNECT_TIMEOUT));
    };

    match value.trim().parse::<i64>() {
        // libpq would wait forever here. We always use a timeout.
        Ok(seconds) if seconds <= 0 => Ok(Sourced::default(DEFAULT_CONNECT_TIMEOUT)),
        Ok(seconds) => Ok(Sourced::new(
            Duration::from_secs(seconds.unsigned_abs()),
            origin,
        )),
        Err(_) => Err(Error::config(format!(
            "connect_timeout from {origin} is not a number of seconds"
        ))),
    }
}

/// The sources of the settings, other than the file's global sections.
struct SettingSources<'a> {
    flags: &'a ConnectionArgs,
    env: &'a Env,
    selected: SelectedSource,
    lookup: ParameterLookup<'a>,
    /// The error in the configuration file, if this run continues without the file.
    file_error: Option<Arc<str>>,
}

impl SettingSources<'_> {
    fn into_settings(
        self,
        target: Option<ConnectTarget>,
        configuration: Configuration,
        problems: &mut ConfigProblems,
    ) -> Option<Settings> {
        // Read every setting before giving up, so that all problems are reported.
        let statement_timeout = problems.ok_or_record(self.statement_timeout());
        let lock_timeout = problems.ok_or_record(self.lock_timeout());
        let connect_timeout = problems.ok_or_record(self.connect_timeout());
        let timeout = problems.ok_or_record(self.read_duration(
            "--timeout",
            self.flags.timeout,
            "WHIZBANG_TIMEOUT",
        ));
        let schemas = problems.ok_or_record(self.schemas());
        let partial_view = problems.ok_or_record(self.partial_view());
        let library_sagas = problems.ok_or_record(self.library_sagas());
        let actor = problems.ok_or_record(self.actor());
        let reason = problems.ok_or_record(self.read_text_variable("WHIZBANG_REASON"));
        let ticket = problems.ok_or_record(self.read_text_variable("WHIZBANG_TICKET"));

        let profile = self.selected.profile.as_ref();
        let profile_name = profile.map(|profile| profile.name.value.as_str());
        let file_origin = configuration
            .display_path
            .map_or(Origin::Default, Origin::File);
        let invariants = active_invariants(configuration.invariants, profile_name);
        let sagas = active_sagas(configuration.sagas, profile_name);
        let late_types = late_types::active(configuration.late_types, profile_name);
        let judge = configuration.classification.into_judge(profile_name);
        let redact_keys = configuration
            .redact_keys
            .unwrap_or_else(|| Sourced::default(Vec::new()));

        let target = target?;
        let is_default = profile
            .is_some_and(|it| !matches!(it.name.origin, Origin::Flag(_) | Origin::Variable(_)));

        Some(Settings {
            rival_variable: is_default.then(|| rival::find(&target, self.env)).flatten(),
            target,
            profile: profile.map(|profile| profile.name.clone()),
            environment: self.profile_value(|file| file.environment.clone()),
            production: self.profile_value(|file| file.production),
            schemas: schemas?,
            trace_url: self.profile_value(|file| file.trace_url.clone()),
            partial_view: partial_view?,
            max_attempts: self
                .profile_value(|file| file.max_attempts)
                .unwrap_or(Sourced::default(AttemptLimits::default())),
            library_sagas: library_sagas?,
            redacts_output: self
                .profile_value(|file| file.redact)
                .unwrap_or(Sourced::default(false)),
            statement_timeout: statement_timeout?,
            lock_timeout: lock_timeout?,
            connect_timeout: connect_timeout?,
            timeout: timeout?,
            actor: actor?,
            reason: reason?,
            ticket: ticket?,
            invariants: self.file_setting(Sourced::new(invariants, file_origin.clone())),
            late_types: self.file_setting(Sourced::new(late_types, file_origin.clone())),
            sagas: self.file_setting(Sourced::new(sagas, file_origin)),
            item_retention: self.file_setting(configuration.item_retention),
            redact_keys: self.file_setting(redact_keys),
            judge: self.file_setting(Arc::new(judge)),
            config_file_error: self.file_error,
        })
    }

    fn file_setting<T>(&self, value: T) -> FileSetting<T> {
        FileSetting::new(value, self.file_error.clone())
    }

    /// Reads a value from the active profile, if there is one and it sets the value.
    fn profile_value<T>(&self, get: impl FnOnce(&ProfileFile) -> Option<T>) -> Option<Sourced<T>> {
        let profile = self.selected.profile.as_ref()?;
        Some(Sourced::new(get(&profile.file)?, profile.origin.clone()))
    }

    /// Reads a duration from a flag, or else from a variable.
    fn read_duration(
        &self,
        flag: &'static str,
        flag_value: Option<Duration>,
        variable: &'static str,
    ) -> Result<Option<Sourced<Duration>>> {
        let duration = if let Some(duration) = flag_value {
            Sourced::new(duration, Origin::Flag(flag))
        } else if let Some(text) = self.env.var(variable) {
            Sourced::new(
                input::parse_duration_variable(variable, text)?,
                Origin::Variable(variable),
            )
        } else {
            return Ok(None);
        };

        input::validate_nonzero(&duration)?;
        Ok(Some(duration))
    }

    fn statement_timeout(&self) -> Result<Sourced<Duration>> {
        let flag = self.flags.statement_timeout;
        let timeout = self
            .read_duration("--statement-timeout", flag, "WHIZBANG_STATEMENT_TIMEOUT")?
            .or_else(|| self.profile_value(|file| file.statement_timeout))
            .unwrap_or(Sourced::default(DEFAULT_STATEMENT_TIMEOUT));
        input::validate_server_timeout(&timeout)?;
        Ok(timeout)
    }

    fn lock_timeout(&self) -> Result<Sourced<Duration>> {
        let flag = self.flags.lock_timeout;
        let timeout = self
            .read_duration("--lock-timeout", flag, "WHIZBANG_LOCK_TIMEOUT")?
            .unwrap_or(Sourced::default(DEFAULT_LOCK_TIMEOUT));
        input::validate_server_timeout(&timeout)?;
        Ok(timeout)
    }

    fn connect_timeout(&self) -> Result<Sourced<Duration>> {
        let flag = self.flags.connect_timeout;
        match self.read_duration("--connect-timeout", flag, "WHIZBANG_CONNECT_TIMEOUT")? {
            Some(timeout) => Ok(timeout),
            None => resolve_connect_timeout(&self.lookup),
        }
    }

    fn schemas(&self) -> Result<Sourced<ServiceScope>> {
        let flags = self.flags;
        if flags.all_schemas {
            if !flags.schemas.is_empty() {
                return Err(Error::usage(
                    "--schema and --all-schemas cannot be used together",
                ));
            }
            return Ok(Sourced::new(
                ServiceScope::All,
                Origin::Flag("--all-schemas"),
            ));
        }

        let mut flag_schemas = Vec::new();
        for schema in &flags.schemas {
            input::validate_schema(schema, &Origin::Flag("--schema"))?;
            if !flag_schemas.contains(schema) {
                flag_schemas.push(schema.clone());
            }
        }
        if flag_schemas.len() > 1 {
            return Ok(Sourced::new(
                ServiceScope::Named(flag_schemas),
                Origin::Flag("--schema"),
            ));
        }

        let schema = flag_schemas
            .pop()
            .map(|schema| Sourced::new(schema, Origin::Flag("--schema")))
            .or_else(|| self.env.sourced_var("WHIZBANG_SCHEMA"))
            .or_else(|| self.profile_value(|file| file.schema.clone()));
        let Some(schema) = schema else {
            return Ok(Sourced::default(ServiceScope::Only));
        };

        input::validate_schema(&schema.value, &schema.origin)?;
        Ok(schema.map(ServiceScope::for_schema))
    }

    fn partial_view(&self) -> Result<Sourced<bool>> {
        if self.flags.partial_view {
            return Ok(Sourced::new(true, Origin::Flag("--partial-view")));
        }
        Ok(self
            .read_bool_variable("WHIZBANG_PARTIAL_VIEW")?
            .or_else(|| self.profile_value(|file| file.partial_view))
            .unwrap_or(Sourced::default(false)))
    }

    fn library_sagas(&self) -> Result<Sourced<bool>> {
        Ok(self
            .read_bool_variable("WHIZBANG_LIBRARY_SAGAS")?
            .or_else(|| self.profile_value(|file| file.library_sagas))
            .unwrap_or(Sourced::default(true)))
    }

    fn actor(&self) -> Result<Option<Sourced<String>>> {
        let actor = match &self.flags.actor {
            Some(actor) => {
                let origin = Origin::Flag("--actor");
                input::validate_name("actor", actor, &origin)?;
                Some(Sourced::new(actor.clone(), origin))
            }
            None => self.read_text_variable("WHIZBANG_ACTOR")?,
        };

        // A view that can't be recorded is shown anyway, so this can't wait until then.
        if let Some(actor) = &actor {
            AuditText::Actor.check_length(&actor.value)?;
        }
        Ok(actor)
    }

    fn read_bool_variable(&self, variable: &'static str) -> Result<Option<Sourced<bool>>> {
        let value = match self.env.var(variable) {
            None => return Ok(None),
            Some("1" | "true") => true,
            Some("0" | "false") => false,
            Some(_) => {
                return Err(Error::config(format!(
                    "{variable} must be 1, 0, true or false"
                )));
            }
        };
        Ok(Some(Sourced::new(value, Origin::Variable(variable))))
    }

    fn read_text_variable(&self, variable: &'static str) -> Result<Option<Sourced<String>>> {
        let text = self.env.var(variable).unwrap_or_default().trim();
        if text.is_empty() {
            return Ok(None);
        }

        let origin = Origin::Variable(variable);
        input::validate_name("text", text, &origin)?;
        Ok(Some(Sourced::new(text.to_owned(), origin)))
    }
}
