//! Rows and dead letters held against what the record of a change says of them. By that an undo knows whether somebody went on
//! since, and a change, in its own transaction, whether what came out is what it planned: a trigger or a rule of the
//! database may have made something else of it.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;
use sqlx::FromRow;
use uuid::Uuid;

use super::linked;
use crate::domain::printed::command;
use crate::domain::tables::WorkTable;
use crate::error::{Error, ExitStatus, Result};
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::read::{ReadTx, Statement};
use crate::store::service::columns::{Written, is_known};

/// How a row differs from what a record says of it.
#[derive(Clone, Debug, FromRow)]
pub struct Changed {
    ordinal: i32,
    /// Whether it is there.
    pub here: bool,
    /// The columns that are different.
    pub columns: Vec<String>,
    /// Whether the service would recover the dead letter by itself, once it is as it was before.
    #[sqlx(default)]
    pub due: bool,
}

/// Items of an operation by their ordinal.
pub type ByOrdinal<T> = BTreeMap<i32, T>;

/// Where work rows of `table` differ from what `operation` left.
///
/// # Errors
/// What the database runs into.
pub async fn rows(
    tx: &mut ReadTx<'_>,
    table: WorkTable,
    operation: Uuid,
    ordinals: &[i32],
) -> Result<ByOrdinal<Changed>> {
    compare(tx, &rows_sql(tx, table), operation, ordinals, Vec::new()).await
}

/// Where dead letters differ from what `operation` left.
///
/// # Errors
/// What the database runs into.
pub async fn dead_letters(
    tx: &mut ReadTx<'_>,
    operation: Uuid,
    ordinals: &[i32],
) -> Result<ByOrdinal<Changed>> {
    compare(tx, &dead_letters_sql(), operation, ordinals, Vec::new()).await
}

fn dead_letters_sql() -> Written {
    Written::on(sql!("service/writes/compared/dead_letters.sql"), "wh_dead_letters")
}

fn rows_sql(tx: &ReadTx<'_>, table: WorkTable) -> Written {
    let sql = match table {
        WorkTable::Inbox if tx.capabilities().split_inbox() => {
            sql!("service/writes/compared/inbox_split.sql")
        }
        _ => sql!("service/writes/compared/rows.sql"),
    };
    Written::on(sql, table.wh_name())
}

async fn compare(
    tx: &mut ReadTx<'_>,
    sql: &Written,
    operation: Uuid,
    ordinals: &[i32],
    given: Vec<Value>,
) -> Result<ByOrdinal<Changed>> {
    if ordinals.is_empty() {
        return Ok(BTreeMap::new());
    }
    let compare = sql.statement().bind(operation).bind(ordinals.to_vec()).bind(given);
    let rows: Vec<Changed> = tx.rows("compare the rows with the record", compare).await?;
    Ok(rows.into_iter().map(|row| (row.ordinal, row)).collect())
}

/// An item of an operation, whose row the operation recorded, and the columns that it was given since.
#[derive(Clone, Debug)]
pub struct Given {
    /// The item.
    pub ordinal: i32,
    /// Its message.
    pub message_id: Uuid,
    /// The columns.
    pub columns: Value,
}

/// Changes work rows of `table` that `operation` recorded, by `change`, which gives the messages that it changed. Each has to
/// come out as it was recorded, but for what it was given, and its dead letters as they were.
///
/// # Errors
/// Failed (1) where something else came out; what `change` runs into.
pub async fn change_rows(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    operation: Uuid,
    mut items: Vec<Given>,
    change: impl AsyncFnOnce(&mut AuditedTx<'_>) -> Result<BTreeSet<Uuid>>,
) -> Result<BTreeSet<Uuid>> {
    let messages: Vec<Uuid> = items.iter().map(|item| item.message_id).collect();
    let letters = linked::look(tx, &messages).await?;
    let changed = change(tx).await?;
    items.retain(|item| changed.contains(&item.message_id));
    check_rows(tx, table, operation, items).await?;
    if linked::look(tx, &messages).await? != letters {
        return Err(otherwise("a dead letter of the message changed with it"));
    }
    Ok(changed)
}

/// Looks whether work rows of `table` are as `operation` recorded them, but for what they were given.
///
/// # Errors
/// Failed (1) where one is not.
pub async fn check_rows(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    operation: Uuid,
    items: Vec<Given>,
) -> Result<()> {
    let sql = rows_sql(tx, table);
    let tables: &[&str] = match table {
        WorkTable::Inbox => &["wh_inbox", "wh_inbox_state"],
        _ => &[table.wh_name()],
    };
    let items = items.into_iter().map(|item| (item.ordinal, item.columns)).collect();
    check(tx, &sql, tables, operation, items).await
}

/// Looks whether dead letters are as `operation` recorded them, but for what they were given.
///
/// # Errors
/// Failed (1) where one is not.
pub async fn check_dead_letters(
    tx: &mut AuditedTx<'_>,
    operation: Uuid,
    items: Vec<(i32, Value)>,
) -> Result<()> {
    check(tx, &dead_letters_sql(), &["wh_dead_letters"], operation, items).await
}

async fn check(
    tx: &mut AuditedTx<'_>,
    sql: &Written,
    tables: &[&str],
    operation: Uuid,
    items: Vec<(i32, Value)>,
) -> Result<()> {
    let (ordinals, given): (Vec<i32>, Vec<Value>) = items.into_iter().unzip();
    for row in compare(tx, sql, operation, &ordinals, given).await?.into_values() {
        if !row.here {
            return Err(otherwise(&format!("it is not in {}", tables[0])));
        }
        // Of a column that this program does not know, no plan says anything.
        let known = |column: &String| tables.iter().any(|table| is_known(table, column));
        let columns: Vec<String> = row.columns.into_iter().filter(known).collect();
        if !columns.is_empty() {
            return Err(otherwise(&format!("other {} in {}", columns.join(", "), tables[0])));
        }
    }
    Ok(())
}

#[derive(FromRow)]
struct Wrong {
    id: Uuid,
    wrong: String,
}

/// Refuses what a statement finds that came out otherwise than planned.
///
/// # Errors
/// Failed (1) where it finds anything.
pub(super) async fn expect_nothing(tx: &mut AuditedTx<'_>, look: Statement<'_>) -> Result<()> {
    let wrong: Vec<Wrong> = tx.rows("look at what came out", look).await?;
    match wrong.iter().min_by_key(|found| found.id) {
        None => Ok(()),
        Some(found) => Err(otherwise(&format!("dead letter {}: {}", found.id, found.wrong))),
    }
}

/// The error of a change that came out otherwise than planned.
pub(in crate::store) fn otherwise(what: &str) -> Error {
    let message = format!("the database made something else of it than was planned: {what}");
    Error::new(ExitStatus::Failed, message).hint(format!("run {}", command!("doctor")))
}
