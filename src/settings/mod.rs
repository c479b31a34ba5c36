//! Resolves the settings. From highest to lowest precedence, the sources are: flags, `WHIZBANG_*`
//! variables, the profile, `DATABASE_URL`, the service file, `PG*` variables, the password file and
//! the defaults.
//!
//! This module reads files and the injected [`Env`] to decide what to connect to, strictly by
//! libpq's rules. The store does the connecting.

mod attempt_limits;
mod channel_binding;
mod check;
mod classify;
mod command;
mod connection_string;
mod demo;
mod describe;
mod dotnet;
mod env;
mod file;
mod file_setting;
mod flags;
mod fleet;
mod input;
mod invariant;
mod late_types;
mod lookup;
mod mask;
mod new_profile;
mod origin;
mod parameters;
mod passfile;
mod problems;
mod profile;
pub mod resolve;
mod retention;
mod risks;
pub mod rival;
mod saga;
mod server_options;
mod servers;
mod service_file;
mod target;
#[cfg(test)]
#[cfg(unix)]
mod tests;
mod tls;
mod url_source;
mod variables;
mod webhook;

pub use self::command::may_be_prompting;
pub use check::{ConfigFinding, ConfigSeverity, check};
pub use connection_string::{ParameterOverrides, looks_like_connection_string};
pub use demo::{demo_config_path, resolve_demo_target};
pub use describe::SettingRow;
pub use dotnet::{ConnectionChoice, ConnectionSearch, DiscoveredConnection};
pub use env::Env;
pub use file::{config_path, load_profile_names, load_redactor};
pub use file_setting::FileSetting;
pub use flags::ConnectionArgs;
pub use fleet::{load_fleet_names, load_fleet_profiles};
pub use mask::Secret;
pub use new_profile::NewProfile;
pub use origin::{Origin, Sourced};
pub use resolve::{Settings, environment_name, resolve};
pub use retention::MIN_RETENTION;
pub use risks::{ConfigRisk, list_risks};
pub use servers::{Host, ServerEndpoint, WantedServer};
pub use target::ConnectTarget;
pub use tls::{HostNameCheck, SslMode};
pub use variables::{
    COMPLETION_VARIABLE, PARENT_FLAGS, PARENT_OPERATION, PARENT_SERVER, PARENT_SHOWS_PROGRESS,
    VARIABLES,
};
pub use webhook::{Webhook, WebhookEndpoint, WebhookFormat};
