//! `whizbang migrate`: subcommands that manage the `whizbang_operator` schema and its grants.
//!
//! They can also create an empty Whizbang schema in a stand-alone database.

pub mod grants;
pub mod plan;
pub mod run;
pub mod status;

use clap::Subcommand;

use crate::domain::conclusion::Conclusion;
use crate::error::{Error, Result};
use crate::invocation::suggest::command;
use crate::output::format::Format;
use crate::session::context::Context;

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub enum MigrateCommand {
    /// Show which migrations have been applied to the whizbang_operator schema
    Status(status::MigrateStatusArgs),
    /// Print the SQL for pending migrations, for a DBA to run
    Plan(plan::MigratePlanArgs),
    /// Apply the pending migrations
    Run(run::MigrateRunArgs),
    /// Print the GRANT statements for a reader, an operator or an approver
    Grants(grants::MigrateGrantsArgs),
}

impl MigrateCommand {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        match self {
            Self::Status(status) => status.run(context).await.map(Conclusion::from),
            Self::Plan(plan) => plan.run(context).await.map(Conclusion::from),
            Self::Run(run) => run.run(context).await,
            Self::Grants(grants) => grants.run(context).await.map(Conclusion::from),
        }
    }
}

/// Rejects machine formats, so that a script that expects JSON never receives SQL.
fn require_table_format(context: &Context<'_>, command: &str) -> Result<()> {
    match context.globals.output.format {
        Format::Table => Ok(()),
        _ => Err(
            Error::usage(format!("`migrate {command}` only prints SQL")).hint(format!(
                "remove `--output`, or use {}, which supports every format",
                command!("migrate status")
            )),
        ),
    }
}
