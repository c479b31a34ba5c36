//! Resolves the settings from flags, the environment and the configuration file.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use super::env::Env;
use super::file::{self, Configuration, ProfileFile};
use super::file_setting::FileSetting;
use super::flags::SettingsFlags;
use super::invariant::InvariantFile;
use super::lookup::Lookup;
use super::origin::{Origin, Sourced};
use super::problems::Problems;
use super::profile::{self, Profile, SelectedSource};
use super::saga::SagaFile;
use super::target::{self, ConnectTarget};
use super::variables::VARIABLES;
use super::{demo, input};
use crate::domain::invariant::Invariant;
use crate::domain::judgement::Judge;
use crate::domain::redact::Redactor;
use crate::domain::saga::Definition;
use crate::domain::scope::Scope;
use crate::error::{Error, Result};

const STATEMENT_TIMEOUT: Duration = Duration::from_secs(30);
const LOCK_TIMEOUT: Duration = Duration::from_secs(2);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// All settings, each with its origin.
#[derive(Clone, Debug)]
pub struct Settings {
    pub target: ConnectTarget,
    pub profile: Option<Sourced<String>>,
    pub environment: Option<Sourced<String>>,
    /// The default profile, if it is a production profile and a variable (the origin) overrides it
    /// with another database.
    pub overridden_production_profile: Option<Sourced<String>>,
    pub schemas: Sourced<Scope>,
    /// The template for links to a message's trace.
    pub trace_url: Option<Sourced<String>>,
    /// Whether row-level security is meant to hide rows from this role.
    pub partial_view: Sourced<bool>,
    /// Whether to look for the library's own sagas.
    pub library_sagas: Sourced<bool>,
    /// Between 1 ms and 24 days.
    pub statement_timeout: Sourced<Duration>,
    /// Between 1 ms and 24 days.
    pub lock_timeout: Sourced<Duration>,
    /// Applies to each server, and includes the login.
    pub connect_timeout: Sourced<Duration>,
    /// Applies to the whole command.
    pub timeout: Option<Sourced<Duration>>,
    /// Recorded in the audit alongside the OS user.
    pub actor: Option<Sourced<String>>,
    /// From `WHIZBANG_REASON`. `--reason` overrides it.
    pub reason: Option<Sourced<String>>,
    /// From `WHIZBANG_TICKET`. `--ticket` overrides it.
    pub ticket: Option<Sourced<String>>,
    /// How long row images are kept in the audit log of operations.
    pub retention_items: FileSetting<Option<Sourced<Duration>>>,
    /// Keys whose values are redacted besides the built-in ones.
    pub redact_keys: FileSetting<Sourced<Vec<String>>>,
    /// The invariants that apply to the active profile.
    pub invariants: FileSetting<Sourced<Vec<Invariant>>>,
    /// The saga definitions that apply to the active profile, sorted by name.
    pub sagas: FileSetting<Sourced<Vec<Definition>>>,
    /// The rules and thresholds for classifying errors.
    pub judge: FileSetting<Arc<Judge>>,
    /// The error in the configuration file, if this run continues without the file. Every
    /// [`FileSetting`] is then unknown.
    pub left_out: Option<Arc<str>>,
}

impl Settings {
    /// A redactor for the built-in keys and those of the configuration, as far as that could be
    /// read.
    pub fn redactor(&self) -> Redactor {
        Redactor::with_defaults(&self.redact_keys.shown().value)
    }

    /// Whether the profile's environment is `production` or an alias of it, ignoring case.
    pub fn is_production(&self) -> bool {
        self.environment
            .as_ref()
            .is_some_and(|environment| is_production(&environment.value))
    }

    /// The profile's environment, normalised by [`environment_name`].
    pub fn environment_name(&self) -> Option<String> {
        self.environment
            .as_ref()
            .map(|environment| environment_name(&environment.value))
    }
}

/// Keeps the sagas that apply to `profile`.
fn sagas(written: BTreeMap<String, SagaFile>, profile: Option<&str>) -> Vec<Definition> {
    let holds = |file: &SagaFile| match (&file.profiles, profile) {
        (None, _) => true,
        (Some(names), Some(profile)) => names.iter().any(|name| name == profile),
        (Some(_), None) => false,
    };

    written
        .into_iter()
        .filter(|(_, file)| holds(file))
        .map(|(name, file)| file.definition(name))
        .collect()
}

/// Normalises an environment for use in rules: lower case, with aliases mapped to `production`.
pub fn environment_name(environment: &str) -> String {
    if is_production(environment) {
        "production".to_owned()
    } else {
        environment.to_lowercase()
    }
}

/// Accepts common aliases, so that an abbreviation does not bypass the production prompt.
fn is_production(environment: &str) -> bool {
    ["production", "prod", "prd", "live"]
        .iter()
        .any(|name| environment.eq_ignore_ascii_case(name))
}

/// Returns the default profile if it is production and a variable overrides it. Unlike a flag, a
/// variable may be left over from earlier work.
fn overridden_production_profile(
    configuration: &Configuration,
    selected: &SelectedSource,
) -> Option<Sourced<String>> {
    let url = selected
        .url
        .as_ref()
        .filter(|_| selected.profile.is_none())?;
    let name = &configuration.default_profile.as_ref()?.value;
    let environment = configuration.profiles.get(name)?.environment.as_deref()?;
    let wanted = matches!(url.origin, Origin::Variable(_)) && is_production(environment);

    wanted.then(|| Sourced::new(name.clone(), url.origin.clone()))
}

/// Resolves all settings. Reads the configuration and password files, and runs the profile's
/// `url_command`.
///
/// Conflicting or out-of-range flags are usage errors; anything else is a configuration error. No
/// message contains a password.
pub fn resolve(flags: &SettingsFlags, env: &Env) -> Result<Settings> {
    let mut problems = Problems::default();
    let settings = gather(flags, env, &mut problems);
    match (problems.into_first(), settings) {
        (Some(problem), _) => Err(problem),
        (None, Some(settings)) => Ok(settings),
        (None, None) => Err(Error::bug("settings are missing, but no problem was found")),
    }
}

/// Like [`resolve()`], but collects as many problems as it can.
pub(super) fn gather(
    flags: &SettingsFlags,
    env: &Env,
    problems: &mut Problems,
) -> Option<Settings> {
    let demo = demo::is_asked_for(flags, env);
    // Variables meant for other databases must not break the demo.
    let env = &if demo {
        env.clone().without(demo::is_of_another_database)
    } else {
        env.clone()
    };

    // HOME is a path, so it need not be UTF-8.
    let texts = VARIABLES.iter().filter(|variable| variable.name != "HOME");
    for variable in texts.filter(|variable| env.is_garbled(variable.name)) {
        problems.push(Error::config(format!(
            "{} is not valid UTF-8",
            variable.name
        )));
    }

    let mut of_file = Problems::default();
    let configuration = if demo {
        Some(Configuration::default())
    } else {
        file::load(env, &mut of_file)
    };
    let mut left_out = None;

    // During an outage, a typo in the file must not block a connection that does not need the file.
    if profile::needs_configuration(flags, env) {
        problems.append(of_file);
    } else {
        left_out = of_file
            .into_first()
            .map(|fault| Arc::from(fault.with_causes()));
    }

    let selected = profile::select(flags, env, configuration.as_ref(), problems);
    // Without the requested profile or URL, we would resolve the wrong target.
    let mut selected = selected.unwrap_or_default();
    let lookup = if problems.is_empty() {
        problems.keep(Lookup::open(selected.url.as_ref(), env))
    } else {
        None
    };
    let target = lookup
        .as_ref()
        .and_then(|lookup| target::resolve(lookup, env, problems));
    let target = match &selected.profile {
        Some(profile) => target.map(|target| profile.complete(target, env)),
        None => target,
    };
    let lookup = lookup.unwrap_or_else(|| Lookup::without_service(selected.url.as_ref(), env));
    let configuration = selected.demo.take().or(configuration);

    let inputs = Inputs {
        flags,
        env,
        selected,
        lookup,
        left_out,
    };

    inputs.assemble(target, configuration.unwrap_or_default(), problems)
}

/// Keeps the invariants that apply to the active profile.
fn invariants(
    written: Vec<InvariantFile>,
    shown: Option<String>,
    profile: Option<&Profile>,
) -> Sourced<Vec<Invariant>> {
    let profile = profile.map(|profile| profile.name.value.as_str());
    let holding = written
        .into_iter()
        .filter_map(|section| section.of_profile(profile))
        .collect();
    Sourced::new(holding, shown.map_or(Origin::Default, Origin::File))
}

/// Reads libpq's `connect_timeout`.
pub(super) fn connect_timeout_of(lookup: &Lookup<'_>) -> Result<Sourced<Duration>> {
    let Some(given) = lookup.value("connect_timeout") else {
        return Ok(Sourced::default(CONNECT_TIMEOUT));
    };

    match given.value.trim().parse::<i64>() {
        // libpq would wait forever here. We always use a timeout.
        Ok(seconds) if seconds <= 0 => Ok(Sourced::default(CONNECT_TIMEOUT)),
        Ok(seconds) => Ok(Sourced::new(
            Duration::from_secs(seconds.unsigned_abs()),
            given.origin,
        )),
        Err(_) => Err(Error::config(format!(
            "connect_timeout from {} is not a number of seconds",
            given.origin
        ))),
    }
}

struct Inputs<'a> {
    flags: &'a SettingsFlags,
    env: &'a Env,
    selected: SelectedSource,
    lookup: Lookup<'a>,
    left_out: Option<Arc<str>>,
}

impl Inputs<'_> {
    fn assemble(
        self,
        target: Option<ConnectTarget>,
        configuration: Configuration,
        problems: &mut Problems,
    ) -> Option<Settings> {
        let profile = self.selected.profile.as_ref();
        let in_profile = |origin: &Profile| origin.origin.clone();
        let statement_timeout = problems.keep(self.server_limit(
            "--statement-timeout",
            self.flags.statement_timeout,
            "WHIZBANG_STATEMENT_TIMEOUT",
            profile.and_then(|found| {
                Some(Sourced::new(
                    found.file.statement_timeout?,
                    in_profile(found),
                ))
            }),
            STATEMENT_TIMEOUT,
        ));

        let lock_timeout = problems.keep(self.server_limit(
            "--lock-timeout",
            self.flags.lock_timeout,
            "WHIZBANG_LOCK_TIMEOUT",
            None,
            LOCK_TIMEOUT,
        ));

        let connect_timeout = problems.keep(self.connect_timeout());
        let timeout =
            problems.keep(self.duration("--timeout", self.flags.timeout, "WHIZBANG_TIMEOUT"));
        let schemas = problems.keep(self.schemas());
        let partial_view = problems.keep(self.partial_view());
        let library_sagas =
            problems.keep(self.switch("WHIZBANG_LIBRARY_SAGAS", |file| file.library_sagas, true));
        let actor = problems.keep(self.actor());
        let reason = problems.keep(self.text("WHIZBANG_REASON"));
        let ticket = problems.keep(self.text("WHIZBANG_TICKET"));

        Some(Settings {
            target: target?,
            profile: profile.map(|found| found.name.clone()),
            environment: profile.and_then(|found| {
                Some(Sourced::new(
                    found.file.environment.clone()?,
                    in_profile(found),
                ))
            }),
            overridden_production_profile: overridden_production_profile(
                &configuration,
                &self.selected,
            ),
            schemas: schemas?,
            trace_url: profile.and_then(|found| {
                Some(Sourced::new(
                    found.file.trace_url.clone()?,
                    in_profile(found),
                ))
            }),
            partial_view: partial_view?,
            library_sagas: library_sagas?,
            statement_timeout: statement_timeout?,
            lock_timeout: lock_timeout?,
            connect_timeout: connect_timeout?,
            timeout: timeout?,
            actor: actor?,
            reason: reason?,
            ticket: ticket?,
            invariants: self.of_file(invariants(
                configuration.invariants,
                configuration.shown.clone(),
                profile,
            )),
            sagas: self.of_file(Sourced::new(
                sagas(
                    configuration.sagas,
                    profile.map(|found| found.name.value.as_str()),
                ),
                configuration.shown.map_or(Origin::Default, Origin::File),
            )),
            retention_items: self.of_file(configuration.retention_items),
            redact_keys: self.of_file(
                configuration
                    .redact_keys
                    .unwrap_or_else(|| Sourced::default(Vec::new())),
            ),
            judge: self.of_file(Arc::new(
                configuration
                    .classification
                    .judge(profile.map(|found| found.name.value.as_str())),
            )),
            left_out: self.left_out.clone(),
        })
    }

    fn of_file<T>(&self, value: T) -> FileSetting<T> {
        FileSetting::new(value, self.left_out.clone())
    }

    fn duration(
        &self,
        flag: &'static str,
        given: Option<Duration>,
        variable: &'static str,
    ) -> Result<Option<Sourced<Duration>>> {
        let found = match given {
            Some(given) => Sourced::new(given, Origin::Flag(flag)),
            None => match self.env.var(variable) {
                Some(text) => {
                    Sourced::new(input::duration(variable, text)?, Origin::Variable(variable))
                }
                None => return Ok(None),
            },
        };
        input::refuse_zero(&found)?;
        Ok(Some(found))
    }

    fn server_limit(
        &self,
        flag: &'static str,
        given: Option<Duration>,
        variable: &'static str,
        profile: Option<Sourced<Duration>>,
        default: Duration,
    ) -> Result<Sourced<Duration>> {
        let limit = self
            .duration(flag, given, variable)?
            .or(profile)
            .unwrap_or_else(|| Sourced::default(default));
        input::refuse_beyond_server(&limit)?;
        Ok(limit)
    }

    fn connect_timeout(&self) -> Result<Sourced<Duration>> {
        let own = self.duration(
            "--connect-timeout",
            self.flags.connect_timeout,
            "WHIZBANG_CONNECT_TIMEOUT",
        )?;
        own.map_or_else(|| connect_timeout_of(&self.lookup), Ok)
    }

    fn schemas(&self) -> Result<Sourced<Scope>> {
        let flags = self.flags;
        if flags.all_schemas {
            if !flags.schemas.is_empty() {
                return Err(Error::usage(
                    "--schema and --all-schemas cannot be used together",
                ));
            }
            return Ok(Sourced::new(Scope::All, Origin::Flag("--all-schemas")));
        }

        let mut named = Vec::new();
        for schema in &flags.schemas {
            input::refuse_bad_name("schema", schema, &Origin::Flag("--schema"))?;
            if !named.contains(schema) {
                named.push(schema.clone());
            }
        }

        if named.len() > 1 {
            return Ok(Sourced::new(Scope::Named(named), Origin::Flag("--schema")));
        }

        let profile = self.selected.profile.as_ref();
        let one = named
            .pop()
            .map(|schema| Sourced::new(schema, Origin::Flag("--schema")))
            .or_else(|| {
                self.env.var("WHIZBANG_SCHEMA").map(|schema| {
                    Sourced::new(schema.to_owned(), Origin::Variable("WHIZBANG_SCHEMA"))
                })
            })
            .or_else(|| {
                profile.and_then(|found| {
                    Some(Sourced::new(
                        found.file.schema.clone()?,
                        found.origin.clone(),
                    ))
                })
            });
        let Some(one) = one else {
            return Ok(Sourced::default(Scope::Only));
        };

        input::refuse_bad_name("schema", &one.value, &one.origin)?;
        Ok(one.map(Scope::one))
    }

    fn partial_view(&self) -> Result<Sourced<bool>> {
        if self.flags.partial_view {
            Ok(Sourced::new(true, Origin::Flag("--partial-view")))
        } else {
            self.switch("WHIZBANG_PARTIAL_VIEW", |file| file.partial_view, false)
        }
    }

    fn switch(
        &self,
        variable: &'static str,
        key: fn(&ProfileFile) -> Option<bool>,
        default: bool,
    ) -> Result<Sourced<bool>> {
        let in_profile =
            |found: &Profile| Some(Sourced::new(key(&found.file)?, found.origin.clone()));
        match self.env.var(variable) {
            Some("1" | "true") => Ok(Sourced::new(true, Origin::Variable(variable))),
            Some("0" | "false") => Ok(Sourced::new(false, Origin::Variable(variable))),
            Some(_) => Err(Error::config(format!(
                "{variable} must be 1, 0, true or false"
            ))),
            None => Ok(self
                .selected
                .profile
                .as_ref()
                .and_then(in_profile)
                .unwrap_or(Sourced::default(default))),
        }
    }

    fn actor(&self) -> Result<Option<Sourced<String>>> {
        match &self.flags.actor {
            Some(actor) => {
                input::refuse_bad_name("actor", actor, &Origin::Flag("--actor"))?;
                Ok(Some(Sourced::new(actor.clone(), Origin::Flag("--actor"))))
            }
            None => self.text("WHIZBANG_ACTOR"),
        }
    }

    fn text(&self, variable: &'static str) -> Result<Option<Sourced<String>>> {
        let Some(text) = self
            .env
            .var(variable)
            .map(str::trim)
            .filter(|text| !text.is_empty())
        else {
            return Ok(None);
        };

        input::refuse_bad_name("text", text, &Origin::Variable(variable))?;
        Ok(Some(Sourced::new(
            text.to_owned(),
            Origin::Variable(variable),
        )))
    }
}
