//! What `--stand-alone` does to a database: creates an empty Whizbang schema, or upgrades one that
//! an earlier version of this program created.

use serde_json::Value;
use sqlx::FromRow;

use super::Status;
use crate::domain::change::{ItemResult, Outcome};
use crate::error::Result;
use crate::invocation::suggest::command;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::health::instances;
use crate::store::service::schema::whizbang_schema::Shape;

queries! {
    // The version mark that this program wrote when it created the schema. Returns no row if a
    // service has migrated the schema since.
    MARK = ["
        SELECT v.library_version::text AS mark
        FROM wh_schema_versions AS v
        WHERE v.library_version LIKE 'stand-alone%'
          AND NOT EXISTS (SELECT FROM wh_schema_migrations)
        ORDER BY v.id DESC
        LIMIT 1"],
        needs: ["wh_schema_versions", "wh_schema_migrations"];
}

/// The plan for the stand-alone schema.
#[derive(Clone, Debug)]
pub struct StandAlone {
    pub schema: String,
    pub task: Task,
}

#[derive(Clone, Debug)]
pub enum Task {
    /// The database has no Whizbang tables yet.
    Create,
    /// An earlier version of this program created the schema. It is upgraded and keeps its data.
    TakeOver(Shape),
    /// The schema is up to date.
    Nothing,
    /// The schema cannot be created or upgraded in this database.
    Refuse {
        /// Stable name of the reason.
        code: &'static str,
        why: String,
    },
}

#[derive(FromRow)]
struct SchemaMark {
    mark: String,
}

/// Plans for the schema `named`, which defaults to the existing one, or else `public`.
pub async fn stand_alone(
    tx: &mut ReadTx<'_>,
    named: Option<&str>,
    status: &Status,
) -> Result<StandAlone> {
    let existing = tx.capabilities().service.clone();
    let schema = match named {
        Some(named) => named.to_owned(),
        None if existing.is_empty() => "public".to_owned(),
        None => existing.clone(),
    };

    let task = if status.whizbang_tables.is_empty() {
        Task::Create
    } else if schema != existing {
        refuse_foreign_tables(&status.whizbang_tables)
    } else {
        task_for_existing(tx, status).await?
    };

    Ok(StandAlone { schema, task })
}

/// Decides what to do with a schema that already has Whizbang tables.
async fn task_for_existing(tx: &mut ReadTx<'_>, status: &Status) -> Result<Task> {
    let has_bookkeeping = ["wh_schema_versions", "wh_schema_migrations"]
        .iter()
        .all(|table| tx.capabilities().table(table));
    let marked: Option<SchemaMark> = if has_bookkeeping {
        let query = statement(MARK);
        tx.optional("check who created the schema", query).await?
    } else {
        None
    };
    let Some(SchemaMark { mark }) = marked else {
        return Ok(refuse_foreign_tables(&status.whizbang_tables));
    };

    let refuse = |code, why: &str| Task::Refuse {
        code,
        why: why.to_owned(),
    };

    Ok(match Shape::marked(&mark) {
        None => refuse(
            "newer-schema",
            "this schema was created by a newer version of whizbang; upgrade whizbang",
        ),
        Some(Shape::NEWEST) => Task::Nothing,
        Some(_) if !instances::live(tx).await?.is_empty() => refuse(
            "instances-alive",
            "service instances are running in this schema; stop them first, because the functions \
             they call will change",
        ),
        Some(shape) => Task::TakeOver(shape),
    })
}

fn refuse_foreign_tables(tables: &[String]) -> Task {
    let first = tables.first().map(String::as_str).unwrap_or_default();
    Task::Refuse {
        code: "whizbang-tables-exist",
        why: format!(
            "this database has Whizbang tables that whizbang did not create in this schema \
             ({first} and {} more)",
            tables.len().saturating_sub(1)
        ),
    }
}

impl StandAlone {
    pub fn is_refused(&self) -> bool {
        matches!(self.task, Task::Refuse { .. })
    }

    /// What the operator still has to do after an upgrade.
    fn warnings(&self) -> Vec<String> {
        match self.task {
            Task::TakeOver(_) => {
                vec![format!(
                    "other roles need privileges on the new objects: {}",
                    command!("migrate grants --role NAME")
                )]
            }
            _ => Vec::new(),
        }
    }

    /// The report item, as planned or as done. `None` if there is nothing to do.
    pub fn outcome(&self, done: bool) -> Option<Outcome> {
        let (result, tense) = if done {
            (ItemResult::Done, "")
        } else {
            (ItemResult::Pending, "would be ")
        };
        let (result, code, message) = match &self.task {
            Task::Nothing => return None,
            Task::Refuse { code, why } => {
                (ItemResult::Skipped, Some((*code).to_owned()), why.clone())
            }
            Task::Create => (result, None, format!("{tense}created")),
            Task::TakeOver(from) => {
                let upgrade = upgrade_phrase(*from);
                (
                    result,
                    None,
                    format!("{tense}upgraded {upgrade}, keeping its data"),
                )
            }
        };

        Some(Outcome {
            named: format!("whizbang schema {}", self.schema),
            target: None,
            result,
            code,
            message,
            warnings: self.warnings(),
            after: Value::Null,
        })
    }
}

fn upgrade_phrase(from: Shape) -> String {
    format!(
        "from the {} layout to the {} layout",
        from.month(),
        Shape::NEWEST.month()
    )
}
