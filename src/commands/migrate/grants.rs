//! `whizbang migrate grants`: the privileges of a reader, an operator or an approver as GRANT statements.

use clap::Args;

use crate::context::Context;
use crate::domain::printed::command;
use crate::error::{Error, ExitStatus, Result};
use crate::store::service::privileges::{self, Purpose};

#[derive(Args, Clone, Debug)]
pub struct Grants {
    /// The role that gets the privileges
    #[arg(long, value_name = "NAME")]
    role: String,
    /// Only privileges to read
    #[arg(long)]
    read_only: bool,
    /// Privileges to read and to approve what others planned. Who also makes changes needs both sets
    #[arg(long, conflicts_with = "read_only")]
    approver: bool,
}

impl Grants {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        super::prints_sql(context, "grants")?;
        if self.role.trim().is_empty() || crate::domain::tools::text::contains_control(&self.role) {
            return Err(Error::usage("--role is empty or has control characters"));
        }
        let unknown = "which tables the configured sagas and invariants use";
        let Context { settings, store, .. } = context;
        let configured = privileges::configured_sql(
            &settings.sagas.known(unknown)?.value,
            &settings.invariants.known(unknown)?.value,
        );
        let services = store.read_each(async |tx| privileges::needed(tx, &configured).await).await?;
        let needed: Vec<_> = services.into_iter().flatten().collect();
        if !privileges::cover_our_schema(&needed) {
            context.console.warn(&format!(
                "schema whizbang_operator does not exist yet: run {}, then print the grants again",
                command!("migrate run")
            ));
        }
        let (purpose, audience) = match (self.read_only, self.approver) {
            (true, _) => (Purpose::Looking, "looking"),
            (_, true) => (Purpose::Approving, "looking and approving what others planned"),
            _ => (Purpose::Acting, "looking and acting"),
        };
        let mut script = format!("-- For {audience}, by whizbang {}.\n", env!("CARGO_PKG_VERSION"));
        script.push_str(&privileges::grants(&needed, &self.role, purpose));
        script.push_str(
            "-- Recommended, so that live instances show by their sessions: GRANT pg_read_all_stats.\n",
        );
        context.console.print(&script)?;
        Ok(ExitStatus::Ok)
    }
}
