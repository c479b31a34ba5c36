//! The connection flags of the command line, which override all other sources of settings.

use std::time::Duration;

use clap::Args;

use crate::base::time_input::parse_duration;
use crate::domain::redact::command_line::redact_url;
use crate::invocation::suggest::ConnectionFlags;

#[derive(Args, Clone, Debug, Default)]
#[command(next_help_heading = "Connection")]
pub struct ConnectionArgs {
    /// Database URL or connection string [env: WHIZBANG_DATABASE_URL, DATABASE_URL, PG*]
    #[arg(long, global = true, value_name = "URL", hide_env_values = true)]
    pub database_url: Option<String>,
    /// Configuration profile to use [env: WHIZBANG_PROFILE]
    #[arg(long, global = true, value_name = "NAME")]
    pub profile: Option<String>,
    /// Query all profiles in this fleet; for changes, print one command per profile
    #[arg(long, global = true, value_name = "NAME")]
    pub fleet: Option<String>,
    /// Service schema; repeatable for read-only commands [env: WHIZBANG_SCHEMA]
    #[arg(long = "schema", global = true, value_name = "NAME")]
    pub schemas: Vec<String>,
    /// Read all services in the database
    #[arg(long, global = true, conflicts_with = "schemas")]
    pub all_schemas: bool,
    /// Read only the rows that row-level security shows this role, and mark results as partial
    /// [env: WHIZBANG_PARTIAL_VIEW]
    #[arg(long, global = true)]
    pub partial_view: bool,
    /// Timeout for the whole command
    #[arg(long, global = true, value_name = "DURATION", value_parser = parse_duration)]
    pub timeout: Option<Duration>,
    /// Timeout for each statement [default: 30s]
    #[arg(long, global = true, value_name = "DURATION", value_parser = parse_duration)]
    pub statement_timeout: Option<Duration>,
    /// How long to wait for a lock [default: 2s]
    #[arg(long, global = true, value_name = "DURATION", value_parser = parse_duration)]
    pub lock_timeout: Option<Duration>,
    /// Connection timeout for each server address [default: 10s]
    #[arg(long, global = true, value_name = "DURATION", value_parser = parse_duration)]
    pub connect_timeout: Option<Duration>,
    /// Name to record in the audit log [env: WHIZBANG_ACTOR] [default: OS user at this host]
    #[arg(long, global = true, value_name = "NAME")]
    pub actor: Option<String>,
}

impl ConnectionArgs {
    /// The connection flags to repeat in suggested commands.
    pub fn for_suggestions(&self) -> ConnectionFlags {
        ConnectionFlags {
            profile: self.profile.clone(),
            fleet: self.fleet.clone(),
            url: self
                .database_url
                .clone()
                .filter(|url| redact_url(url) == *url),
            secret_url: self.database_url.is_some(),
            schemas: self.schemas.clone(),
            all_schemas: self.all_schemas,
            partial_view: self.partial_view,
            actor: None,
        }
    }
}
