//! `whizbang migrate plan`: prints the pending migrations as a script for a DBA.

use clap::Args;

use crate::error::{ExitStatus, Result};
use crate::session::context::Context;
use crate::store::operator::migrate;

#[derive(Args, Clone, Debug)]
pub struct MigratePlanArgs {
    /// Include a Whizbang schema for a database without a service
    #[arg(long)]
    stand_alone: bool,
}

impl MigratePlanArgs {
    /// Prints the script. With `--stand-alone`, fails if the tables belong to a real service.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        super::require_table_format(context, "plan")?;
        let (status, stand_alone) = super::run::fetch_status(context, self.stand_alone).await?;
        let script = migrate::render_script(&status, stand_alone.as_ref())?;
        context.console.print_script(&script)?;
        Ok(ExitStatus::Ok)
    }
}
