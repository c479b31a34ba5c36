//! `whizbang connect`: creates a profile from a .NET service's connection string.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;

use crate::domain::scope::ServiceScope;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::global::GlobalArgs;
use crate::invocation::suggest::{ConnectionFlags, command};
use crate::output::format::{NextStep, ReportKind, ReportShape, Screen, Summary, Text, fields};
use crate::output::terminal::{self, AtomicFile, Console};
use crate::platform::FileAccess;
use crate::settings::{
    ConnectTarget, ConnectionChoice, ConnectionSearch, DiscoveredConnection, Env, NewProfile,
    ParameterOverrides,
};
use crate::store::{Store, StoreTimeouts};

const DEFAULT_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Args, Clone, Debug)]
pub struct ConnectArgs {
    /// Folder or file of the project or solution, a settings or .env file, or a mounted Secret
    #[arg(value_name = "PATH", default_value = ".")]
    path: PathBuf,
    /// Name of the new profile [default: that of the connection string or project]
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// Name of the connection string, or the key of its setting, such as Database:ConnectionString
    #[arg(long, value_name = "NAME")]
    connection: Option<String>,
    /// Environment whose settings to use, such as production [default: as in .NET]
    #[arg(long, value_name = "NAME")]
    environment: Option<String>,
    /// Log in as this role instead of the service's
    #[arg(long, value_name = "ROLE")]
    user: Option<String>,
    /// Shell command that prints the password or a token
    #[arg(long, value_name = "COMMAND")]
    password_command: Option<String>,
    /// Override a parameter of the connection string, or remove it with NAME=; may be repeated
    #[arg(long = "set", value_name = "NAME=VALUE", value_parser = parse_override)]
    overrides: Vec<(String, String)>,
    /// Don't prompt; fail if there is more than one choice
    #[arg(long, short_alias = 'y')]
    yes: bool,
}

fn parse_override(text: &str) -> Result<(String, String), &'static str> {
    let (name, value) = text.split_once('=').ok_or("expected NAME=VALUE")?;
    Ok((name.trim().to_owned(), value.trim().to_owned()))
}

/// A profile that has been saved.
pub struct SavedProfile {
    profile: NewProfile,
    target: String,
    file: String,
    is_default: bool,
}

impl SavedProfile {
    fn draw(&self) -> Screen {
        let NewProfile {
            name,
            connection,
            schema,
            environment,
            ..
        } = &self.profile;

        let mut screen = Screen::with_headline(format!("Saved profile {name} in {}.", self.file));
        if self.is_default {
            screen.line("Commands use it by default.");
        }
        screen.gap().indented(|details| {
            details.fields([
                ("Database", Some(Text::data(&self.target))),
                ("Service", schema.as_ref().map(Text::data)),
                ("Environment", environment.as_ref().map(Text::data)),
                ("Source", Some(Text::data(&connection.location))),
            ]);
        });
        screen
    }
}

impl ConnectArgs {
    pub fn run(
        &self,
        console: &mut Console,
        globals: &GlobalArgs,
        env: &Env,
    ) -> Result<ExitStatus> {
        let flags = &globals.connection;
        if flags.database_url.is_some() || flags.profile.is_some() {
            return Err(Error::usage(
                "`connect` creates a profile, so it doesn't accept --profile or --database-url",
            )
            .hint("use `--name` to name the new profile"));
        }
        if !self.yes && !console.is_interactive() {
            return Err(Error::usage("`connect` needs a terminal for its prompts")
                .hint("pass `--name NAME --yes`"));
        }

        // Validate `--columns` before prompting.
        console.layout().select_columns(&KIND)?;

        let overrides = ParameterOverrides::from_flags(&self.overrides, env)?;
        let connection = self.choose_connection(console, &overrides, env)?;
        let mut profile = NewProfile {
            name: self
                .name
                .clone()
                .unwrap_or_else(|| connection.profile_name()),
            connection,
            overrides,
            user: self.user.clone(),
            password_command: self.password_command.clone(),
            schema: None,
            environment: None,
        };
        if self.name.is_none() && !self.yes {
            prompt_for_name(&mut profile, console, env)?;
        }

        // Fail before connecting if the profile can't be saved.
        profile.render_updated_config(env)?;
        let target = profile.resolve_target(env)?;
        announce_target(console, &profile.connection, &target);

        let scope = if flags.schemas.is_empty() {
            ServiceScope::Only
        } else {
            ServiceScope::Named(flags.schemas.clone())
        };
        let timeout = flags.connect_timeout.unwrap_or(DEFAULT_TIMEOUT);

        // No profile leads to this database yet, so a hint must not run on the default one.
        let unsaved = ConnectionFlags {
            secret_url: true,
            ..ConnectionFlags::default()
        };
        unsaved.set_for_thread();
        let services = list_services(&target, scope, timeout)?;
        flags.for_suggestions().set_for_thread();

        profile.schema = Some(self.choose_schema(services)?);
        profile.environment = self.choose_environment(&profile.connection)?;

        let ProfileLocation { file, is_default } = save_profile(&profile, env)?;
        let overview = if is_default {
            command!("overview")
        } else {
            command!("overview --profile {}", profile.name)
        };

        let saved = SavedProfile {
            profile,
            target: target.to_string(),
            file,
            is_default,
        };
        if console.layout().shows_screen() {
            console.show(&saved.draw())?;
        } else {
            console.emit(&KIND, &[saved], None, &Summary::new())?;
        }

        console.suggest([NextStep::new(&overview, "see what needs attention")]);

        Ok(ExitStatus::Ok)
    }

    fn choose_connection(
        &self,
        console: &mut Console,
        overrides: &ParameterOverrides,
        env: &Env,
    ) -> Result<DiscoveredConnection> {
        let search = ConnectionSearch {
            path: &self.path,
            environment: self.environment.as_deref(),
            name: self.connection.as_deref(),
            overrides,
        };
        let discovery = search.run(env)?;

        let connection = match &discovery.choices()?[..] {
            _ if self.yes => discovery.choose()?,
            [only] => discovery.accept(only)?,
            choices => {
                let labels = Vec::from_iter(choices.iter().map(ConnectionChoice::label));
                let choice = &choices[terminal::choose("Connection string", &labels)?];

                // The next question's default must agree with the label that was chosen.
                let mut connection = discovery.accept(choice)?;
                connection.looks_like_production |= choice.is_for_production();
                connection
            }
        };

        for note in discovery.notes(&connection) {
            console.note(&note);
        }
        Ok(connection)
    }

    fn choose_schema(&self, mut services: Vec<String>) -> Result<String> {
        let index = match services.len() {
            1 => 0,
            _ if self.yes => {
                return Err(Error::usage(format!(
                    "the database has several services: {}",
                    services.join(", ")
                ))
                .hint("choose one with `--schema`"));
            }
            _ => terminal::choose("Service", &services)?,
        };

        Ok(services.swap_remove(index))
    }

    fn choose_environment(&self, connection: &DiscoveredConnection) -> Result<Option<String>> {
        if let Some(environment) = &self.environment {
            return Ok(Some(environment.clone()));
        }

        let guess = connection.looks_like_production;
        let is_production = if self.yes {
            guess
        } else {
            terminal::confirm_with_default(
                "Is this production? Changes then need extra confirmation.",
                guess,
            )?
        };
        Ok(is_production.then(|| "production".to_owned()))
    }
}

/// Says where the string comes from and where it leads, while there is still time to cancel.
fn announce_target(
    console: &mut Console,
    connection: &DiscoveredConnection,
    target: &ConnectTarget,
) {
    let DiscoveredConnection { name, location, .. } = connection;
    console.note(&format!(
        "Using the connection string {name} from {location}."
    ));
    console.note(&format!(
        "Connecting to {target} ({}).",
        target.describe_protection()
    ));
    for note in &target.notes {
        console.warn(note);
    }
}

/// Prompts for a profile name until it gets one that the configuration accepts.
fn prompt_for_name(profile: &mut NewProfile, console: &mut Console, env: &Env) -> Result<()> {
    loop {
        profile.name =
            terminal::prompt_line("Profile name", Some(&profile.connection.profile_name()))?;
        match profile.render_updated_config(env) {
            Err(error) if error.status() == ExitStatus::Usage => console.warn(&error.to_string()),
            _ => return Ok(()),
        }
    }
}

/// Connects, and returns the service that commands would use, or all of them if there is a choice.
/// The list is never empty.
fn list_services(
    target: &ConnectTarget,
    scope: ServiceScope,
    timeout: Duration,
) -> Result<Vec<String>> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(|error| {
            Error::new(ExitStatus::Failed, "could not start the runtime").because(error)
        })?;

    let timeouts = StoreTimeouts {
        connect: timeout,
        statement: DEFAULT_TIMEOUT,
        lock: DEFAULT_TIMEOUT,
    };
    let mut store = Store::new(target.clone(), timeouts, scope);

    runtime.block_on(async {
        let capabilities = store
            .read_without_service(async |tx| Ok(tx.capabilities().clone()))
            .await?;
        let has_choice = capabilities.service.is_empty()
            && capabilities.services.len() > 1
            && *store.scope() == ServiceScope::Only;
        let services = if has_choice {
            Ok(capabilities.services)
        } else if capabilities.services.is_empty() {
            Err(no_tables_error(target))
        } else {
            store
                .read(async |tx| Ok(vec![tx.capabilities().service.clone()]))
                .await
        };

        store.close().await;
        services
    })
}

fn no_tables_error(target: &ConnectTarget) -> Error {
    let database = &target.database.value;
    Error::schema(format!(
        "the database {database} has no Whizbang tables that this role can see"
    ))
    .hint("if the service has never run, start it once, so that it creates its tables")
    .hint("if it uses another database, pass that setting's name or key to `--connection`")
}

struct ProfileLocation {
    /// The path of the configuration file, formatted for display.
    file: String,
    is_default: bool,
}

/// Adds the profile to the configuration file, preserving the file's permissions.
fn save_profile(profile: &NewProfile, env: &Env) -> Result<ProfileLocation> {
    let configuration = profile.render_updated_config(env)?;
    let path = &configuration.path;

    // If this fails, creating the file reports why.
    let _ = path.parent().map(std::fs::create_dir_all);
    let overwrite = true;
    let access = if path.exists() {
        FileAccess::SameAs(path)
    } else {
        FileAccess::Private
    };

    let mut file = AtomicFile::create_with_access(path, overwrite, access)?;
    file.write(&configuration.text)?;
    file.finish()?;
    Ok(ProfileLocation {
        file: env.display_path(path),
        is_default: configuration.is_default,
    })
}

pub static KIND: ReportKind<SavedProfile> = ReportKind {
    name: "profile",
    version: 1,
    doc: "The profile that `connect` saved",
    columns: &fields!(|saved| {
        /// its name
        profile: saved.profile.name,
        /// whether commands use it without --profile
        default: saved.is_default,
        /// the user, server and database
        target,
        /// the service's schema
        schema: saved.profile.schema,
        /// its environment; null if it is not production and none was specified
        environment: saved.profile.environment,
        /// the file or variable that has the connection string
        source: saved.profile.connection.location,
        /// the configuration file
        saved_in: saved.file,
    }),
    id: "profile",
    shape: ReportShape::Record,
    summary: &[],
};
