//! Plans `--stand-alone`, which creates an empty Whizbang schema.

use super::MigrationStatus;
use crate::domain::change::{ItemOutcome, ItemResult};
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    VERSION_MARK = ["SELECT stand_alone_mark() AS mark"],
        needs: ["wh_schema_versions", "wh_schema_migrations"];
}

/// The plan for the stand-alone schema.
#[derive(Clone, Debug)]
pub struct StandAlonePlan {
    pub schema: String,
    pub task: StandAloneTask,
}

#[derive(Clone, Debug)]
pub enum StandAloneTask {
    /// The database has no Whizbang tables yet.
    Create,
    /// Some version of this program created the schema. It stays as it is, and is read as a service
    /// of its time.
    Keep,
    /// The schema cannot be created in this database.
    Refuse { why: String },
}

/// Plans the migration of `requested_schema`, which defaults to the existing one, or else `public`.
pub async fn plan_stand_alone(
    tx: &mut ReadTx<'_>,
    requested_schema: Option<&str>,
    status: &MigrationStatus,
) -> Result<StandAlonePlan> {
    let existing_schema = tx.capabilities().service.clone();
    let schema = match requested_schema {
        Some(requested_schema) => requested_schema.to_owned(),
        None if existing_schema.is_empty() => "public".to_owned(),
        None => existing_schema.clone(),
    };

    let task = if status.whizbang_tables.is_empty() {
        StandAloneTask::Create
    } else if schema == existing_schema && is_stand_alone(tx).await? {
        StandAloneTask::Keep
    } else {
        refuse_foreign_tables(&status.whizbang_tables)
    };

    Ok(StandAlonePlan { schema, task })
}

/// Whether this program created the service's schema, and no service has migrated it since.
async fn is_stand_alone(tx: &mut ReadTx<'_>) -> Result<bool> {
    let has_bookkeeping = ["wh_schema_versions", "wh_schema_migrations"]
        .iter()
        .all(|table| tx.capabilities().has_table(table));
    if !has_bookkeeping {
        return Ok(false);
    }

    let query = statement(VERSION_MARK);
    let (mark,): (Option<String>,) = tx.fetch_one("check who created the schema", query).await?;
    Ok(mark.is_some())
}

fn refuse_foreign_tables(tables: &[String]) -> StandAloneTask {
    let example = tables.first().map(String::as_str).unwrap_or_default();
    StandAloneTask::Refuse {
        why: format!(
            "this database has wh_* tables that whizbang did not create in this schema, such as \
             {example}, so use an empty database"
        ),
    }
}

impl StandAlonePlan {
    pub fn is_refused(&self) -> bool {
        matches!(self.task, StandAloneTask::Refuse { .. })
    }

    /// Builds the report item, as planned or as done. Returns `None` if there is nothing to do.
    pub fn outcome(&self, is_done: bool) -> Option<ItemOutcome> {
        let name = format!("whizbang schema {}", self.schema);
        Some(match &self.task {
            StandAloneTask::Keep => return None,
            StandAloneTask::Create if is_done => {
                ItemOutcome::new(name, ItemResult::Done, "created")
            }
            StandAloneTask::Create => {
                ItemOutcome::new(name, ItemResult::Pending, "would be created")
            }
            StandAloneTask::Refuse { why } => ItemOutcome {
                code: Some("whizbang-tables-exist".to_owned()),
                ..ItemOutcome::new(name, ItemResult::Skipped, why.clone())
            },
        })
    }
}
