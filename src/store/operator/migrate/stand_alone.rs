//! Plans `--stand-alone`, which creates an empty Whizbang schema, or upgrades one that an earlier
//! version of this program created.

use super::MigrationStatus;
use crate::domain::change::{ItemOutcome, ItemResult};
use crate::domain::objection::Warning;
use crate::error::Result;
use crate::invocation::suggest::command;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::health::instances;
use crate::store::service::schema::whizbang_schema::SchemaShape;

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
    /// An earlier version of this program created the schema. It is upgraded and keeps its data.
    Upgrade(SchemaShape),
    /// The schema is up to date.
    UpToDate,
    /// The schema cannot be created or upgraded in this database.
    Refuse {
        /// Stable name of the reason.
        code: &'static str,
        why: String,
    },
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
    } else if schema != existing_schema {
        refuse_foreign_tables(&status.whizbang_tables)
    } else {
        task_for_existing(tx, status).await?
    };

    Ok(StandAlonePlan { schema, task })
}

/// Decides what to do with a schema that already has Whizbang tables.
async fn task_for_existing(
    tx: &mut ReadTx<'_>,
    status: &MigrationStatus,
) -> Result<StandAloneTask> {
    let has_bookkeeping = ["wh_schema_versions", "wh_schema_migrations"]
        .iter()
        .all(|table| tx.capabilities().has_table(table));
    let (mark,): (Option<String>,) = if has_bookkeeping {
        let query = statement(VERSION_MARK);
        tx.fetch_one("check who created the schema", query).await?
    } else {
        (None,)
    };
    let Some(mark) = mark else {
        return Ok(refuse_foreign_tables(&status.whizbang_tables));
    };

    let refuse = |code, why: &str| StandAloneTask::Refuse {
        code,
        why: why.to_owned(),
    };

    Ok(match SchemaShape::from_marker(&mark) {
        None => refuse(
            "newer-schema",
            "this schema was created by a newer version of whizbang; upgrade whizbang",
        ),
        Some(SchemaShape::NEWEST) => StandAloneTask::UpToDate,
        Some(_) if !instances::fetch_live_ids(tx).await?.is_empty() => refuse(
            "instances-alive",
            "service instances are running in this schema; stop them first, because the functions \
             they call will change",
        ),
        Some(shape) => StandAloneTask::Upgrade(shape),
    })
}

fn refuse_foreign_tables(tables: &[String]) -> StandAloneTask {
    let example = tables.first().map(String::as_str).unwrap_or_default();
    StandAloneTask::Refuse {
        code: "whizbang-tables-exist",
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

    /// Lists the steps that the operator still has to take after an upgrade.
    fn warnings(&self) -> Vec<Warning> {
        match self.task {
            StandAloneTask::Upgrade(_) => {
                vec![Warning::general(format!(
                    "Other roles need privileges on the new objects. Run {} for each.",
                    command!("migrate grants --role NAME")
                ))]
            }
            _ => Vec::new(),
        }
    }

    /// Builds the report item, as planned or as done. Returns `None` if there is nothing to do.
    pub fn outcome(&self, is_done: bool) -> Option<ItemOutcome> {
        let (result, tense) = if is_done {
            (ItemResult::Done, "")
        } else {
            (ItemResult::Pending, "would be ")
        };
        let (result, code, message) = match &self.task {
            StandAloneTask::UpToDate => return None,
            StandAloneTask::Refuse { code, why } => {
                (ItemResult::Skipped, Some((*code).to_owned()), why.clone())
            }
            StandAloneTask::Create => (result, None, format!("{tense}created")),
            StandAloneTask::Upgrade(from) => {
                let upgrade = describe_upgrade(*from);
                (
                    result,
                    None,
                    format!("{tense}upgraded {upgrade}, keeping its data"),
                )
            }
        };

        let name = format!("whizbang schema {}", self.schema);
        Some(ItemOutcome {
            code,
            warnings: self.warnings(),
            ..ItemOutcome::new(name, result, message)
        })
    }
}

fn describe_upgrade(from: SchemaShape) -> String {
    format!(
        "from the {} layout to the {} layout",
        from.month(),
        SchemaShape::NEWEST.month()
    )
}
