//! `whizbang migrate status`: which migrations of our own schema are applied.

use clap::Args;
use serde_json::json;

use crate::context::Context;
use crate::error::{ExitStatus, Result};
use crate::store::record::migrate::{self, Migration, State};
use crate::store::service::capabilities::run_migrations;
use crate::view::{Column, Kind, Shape, Summary};

#[derive(Args, Clone, Debug)]
pub struct Status {}

impl Status {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let status = context.store.read_bare(async |tx| migrate::status(tx).await).await?;
        let up_to_date = status.migrations.iter().all(|migration| migration.state == State::Applied);
        let mut summary = Summary::new();
        summary.insert("pending".to_owned(), json!(status.pending().count()));
        summary.insert("up_to_date".to_owned(), json!(up_to_date));
        let ended = context.emit(&KIND, &status.migrations, &summary)?;
        context.console.note(&if up_to_date {
            "Schema whizbang_operator is up to date.".to_owned()
        } else if status.pending().next().is_some() {
            run_migrations()
        } else {
            "Another version of this program made schema whizbang_operator.".to_owned()
        });
        Ok(ended)
    }
}

pub static KIND: Kind<Migration> = Kind {
    name: "migration",
    version: 1,
    doc: "One migration of schema whizbang_operator",
    columns: &[
        Column::new("version", "its number").right().shows(|migration| migration.version.into()),
        Column::new("description", "what it is about")
            .shows(|migration| migration.description.clone().into()),
        Column::new(
            "state",
            "applied, pending, changed (applied in another text) or unknown (of a newer program)",
        )
        .shows(|migration| migration.state.name().into()),
        Column::new("applied_at", "when it was applied").shows(|migration| migration.applied_at.into()),
    ],
    id: "version",
    shape: Shape::List,
    summary: &[
        ("pending", "migrations not yet applied"),
        ("up_to_date", "whether all are applied as they are"),
    ],
};
