//! `whizbang migrate status`: shows which `whizbang_operator` migrations have been applied.

use clap::Args;
use serde_json::json;

use crate::base::text::counted;
use crate::error::{ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::output::format::{Field, ReportKind, ReportShape, Screen, Summary, fields};
use crate::session::context::Context;
use crate::store::operator::migrate::{self, Migration, MigrationState, MigrationStatus};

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
        let exit_status =
            context.show_or_emit(&KIND, &status.migrations, &summary, |_| draw(&status))?;

        if status.pending().next().is_some() {
            let purpose = if status.is_new() {
                "install the audit log, as the owner"
            } else {
                "apply them, as the owner"
            };
            context.suggest(&command!("migrate run"), purpose);
            context.suggest(&command!("migrate plan"), "print the SQL for a DBA");
        }
        super::run::note_missing_service(context, &status);
        Ok(exit_status)
    }
}

/// Says whether the schema is current, and lists the migrations that keep it from being so.
fn draw(status: &MigrationStatus) -> Screen {
    if status.is_new() {
        return Screen::with_headline("The audit log is not installed.");
    }

    let unapplied: Vec<&Migration> = status
        .migrations
        .iter()
        .filter(|migration| migration.state != MigrationState::Applied)
        .collect();
    let pending_count = status.pending().count();

    let condition = if unapplied.is_empty() {
        "is up to date".to_owned()
    } else if pending_count < unapplied.len() {
        "was created by a different version of whizbang".to_owned()
    } else {
        let pending = counted(pending_count, "pending migration", "pending migrations");
        format!("has {pending}")
    };

    let mut screen = Screen::with_headline(format!("The whizbang_operator schema {condition}."));
    screen.gap().table(UNAPPLIED_COLUMNS, unapplied);
    screen
}

const UNAPPLIED_COLUMNS: &[Field<Migration>] = &fields!(|migration| {
    "Version": migration.version,
    "State": migration.state.name(),
    "Description": migration.description,
});

pub static KIND: ReportKind<Migration> = ReportKind {
    name: "migration",
    version: 1,
    doc: "One migration of the whizbang_operator schema",
    columns: &fields!(|migration| {
        /// its number
        version,
        /// what it does
        description,
        /// applied, pending, changed (applied with different SQL) or unknown (from a newer version
        /// of whizbang)
        state: migration.state.name(),
        /// when it was applied
        applied_at,
    }),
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
