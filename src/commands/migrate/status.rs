//! `whizbang migrate status`: shows which `whizbang_operator` migrations have been applied.

use clap::Args;
use serde_json::json;

use crate::error::{ExitStatus, Result};
use crate::output::format::{Column, ReportKind, ReportShape, Summary};
use crate::session::context::Context;
use crate::store::operator::migrate::{self, Migration, MigrationState};
use crate::store::service::schema::capabilities::migration_hint;

#[derive(Args, Clone, Debug)]
pub struct MigrateStatusArgs {}

impl MigrateStatusArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let status = context
            .store
            .read_without_service(async |tx| migrate::fetch_status(tx).await)
            .await?;

        let up_to_date = status
            .migrations
            .iter()
            .all(|migration| migration.state == MigrationState::Applied);
        let mut summary = Summary::new();
        summary.insert("pending".to_owned(), json!(status.pending().count()));
        summary.insert("up_to_date".to_owned(), json!(up_to_date));
        let exit_status = context.emit(&KIND, &status.migrations, &summary)?;

        let note = if up_to_date {
            "The whizbang_operator schema is up to date."
        } else if status.pending().next().is_some() {
            &migration_hint()
        } else {
            "The whizbang_operator schema was created by a different version of whizbang."
        };
        context.console.note(note);
        Ok(exit_status)
    }
}

pub static KIND: ReportKind<Migration> = ReportKind {
    name: "migration",
    version: 1,
    doc: "One migration of the whizbang_operator schema",
    columns: &[
        Column::new("version", "its number")
            .align_right()
            .with_cell(|migration| migration.version.into()),
        Column::new("description", "what it does")
            .with_cell(|migration| migration.description.clone().into()),
        Column::new(
            "state",
            "applied, pending, changed (applied with different SQL) or unknown (from a newer \
             version of whizbang)",
        )
        .with_cell(|migration| migration.state.name().into()),
        Column::new("applied_at", "when it was applied")
            .with_cell(|migration| migration.applied_at.into()),
    ],
    id: "version",
    shape: ReportShape::List,
    summary: &[
        ("pending", "migrations not yet applied"),
        (
            "up_to_date",
            "whether all migrations are applied and unchanged",
        ),
    ],
};
