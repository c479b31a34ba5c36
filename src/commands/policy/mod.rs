//! `whizbang policy`: subcommands that manage the rules for approvals and payload view logging.

mod reset_production;
pub mod set;
pub mod show;

use clap::Subcommand;

use crate::domain::conclusion::Conclusion;
use crate::error::{Error, ExitStatus, Result};
use crate::session::context::Context;

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub enum PolicyCommand {
    /// Show which changes need approval
    Show(show::PolicyShowArgs),
    /// Set how many items can be changed without approval (whizbang_operator schema owner only)
    Set(set::PolicySetArgs),
    /// Remove the mark that makes every session of the service production (whizbang_operator schema
    /// owner only)
    ResetProduction(reset_production::ResetProductionArgs),
}

impl PolicyCommand {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        match self {
            Self::Show(show) => show.run(context).await.map(Conclusion::from),
            Self::Set(set) => set.run(context).await,
            Self::ResetProduction(reset) => reset.run(context).await,
        }
    }
}

/// Rewrites a permission error to say that only the owner may do this, since no grant would help.
fn explain_forbidden(error: Error) -> Error {
    if error.status() != ExitStatus::Forbidden {
        return error;
    }

    Error::new(
        ExitStatus::Forbidden,
        "only the owner of the whizbang_operator schema can change the policy",
    )
    .hint("connect as that role, which `\\dn whizbang_operator` shows in psql")
    .because(error)
}
