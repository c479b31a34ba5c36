//! Compares work rows and dead letters with the record of a change.
//!
//! An undo uses this to detect later changes. A change uses it before committing to verify its own
//! result, which a trigger or rule may have altered.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;
use sqlx::FromRow;
use uuid::Uuid;

use super::linked;
use crate::domain::tables::WorkTable;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::read::{ReadTx, read};
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::schema::columns::is_known;

queries! {
    DEAD_LETTERS = [include_str!("result_check/dead_letters.sql")], tables: ["wh_dead_letters"];
    INBOX_SPLIT = [include_str!("result_check/inbox_split.sql")], needs: ["wh_inbox_state"],
        tables: ["wh_inbox"];
    ROWS = [include_str!("result_check/rows.sql")],
        tables: ["wh_outbox", "wh_inbox", "wh_perspective_events"];
}

/// How a row differs from its record.
#[derive(Clone, Debug, FromRow)]
pub struct RowDifference {
    ordinal: i32,
    /// Whether the row exists.
    pub here: bool,
    pub columns: Vec<String>,
    /// Whether the service would recover the dead letter automatically once it is restored.
    #[sqlx(default)]
    pub due: bool,
    /// Whether it is due, or a deploy or a campaign could release it.
    #[sqlx(default)]
    pub may_run: bool,
}

/// Items of an operation by their ordinal.
pub type ByOrdinal<T> = BTreeMap<i32, T>;

/// Compares work rows with the state in which `operation` left them.
pub async fn compare_rows(
    tx: &mut ReadTx<'_>,
    table: WorkTable,
    operation: Uuid,
    ordinals: &[i32],
) -> Result<ByOrdinal<RowDifference>> {
    compare(
        tx,
        rows_statement(tx, table),
        operation,
        ordinals,
        Vec::new(),
    )
    .await
}

/// Compares dead letters with the state in which `operation` left them.
pub async fn compare_dead_letters(
    tx: &mut ReadTx<'_>,
    operation: Uuid,
    ordinals: &[i32],
) -> Result<ByOrdinal<RowDifference>> {
    compare(
        tx,
        dead_letters_statement(),
        operation,
        ordinals,
        Vec::new(),
    )
    .await
}

/// The queries behind [`compare_rows`] and [`compare_dead_letters`], for prefetching. `table` is
/// `None` for dead letters.
pub fn compare_query(
    tx: &ReadTx<'_>,
    table: Option<WorkTable>,
    operation: Uuid,
    ordinals: &[i32],
) -> Statement {
    let sql = table.map_or_else(dead_letters_statement, |table| rows_statement(tx, table));
    sql.param("operation", operation)
        .param("ordinals", ordinals)
        .param("assigned_values", Vec::<Value>::new())
}

fn dead_letters_statement() -> Statement {
    statement(DEAD_LETTERS).for_table("wh_dead_letters")
}

fn rows_statement(tx: &ReadTx<'_>, table: WorkTable) -> Statement {
    let sql = match table {
        WorkTable::Inbox if tx.capabilities().has_split_inbox() => INBOX_SPLIT,
        _ => ROWS,
    };
    statement(sql).for_table(table.wh_name())
}

async fn compare(
    tx: &mut ReadTx<'_>,
    sql: Statement,
    operation: Uuid,
    ordinals: &[i32],
    assigned: Vec<Value>,
) -> Result<ByOrdinal<RowDifference>> {
    if ordinals.is_empty() {
        return Ok(BTreeMap::new());
    }

    let compare = sql
        .param("operation", operation)
        .param("ordinals", ordinals.to_vec())
        .param("assigned_values", assigned);
    let rows: Vec<RowDifference> = tx
        .fetch_all("compare the rows with the saved rows", compare)
        .await?;
    Ok(rows.into_iter().map(|row| (row.ordinal, row)).collect())
}

/// The column values assigned to an item's row since its before-image was recorded.
#[derive(Clone, Debug)]
pub struct AssignedValues {
    pub ordinal: i32,
    pub message_id: Uuid,
    pub columns: Value,
}

/// Runs `change`, which returns the messages that it changed, and verifies the result.
///
/// Fails (1) unless each row equals its before-image plus the assigned values, and its dead letters
/// are unchanged.
pub async fn change_and_verify(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    operation: Uuid,
    mut items: Vec<AssignedValues>,
    change: impl AsyncFnOnce(&mut AuditedTx<'_>) -> Result<BTreeSet<Uuid>>,
) -> Result<BTreeSet<Uuid>> {
    let messages: Vec<Uuid> = items.iter().map(|item| item.message_id).collect();
    let linked_images = linked::snapshot(tx, &messages).await?;
    let changed = change(tx).await?;
    items.retain(|item| changed.contains(&item.message_id));
    check_rows(tx, table, operation, items).await?;

    if linked::snapshot(tx, &messages).await? != linked_images {
        return Err(deviation_error(
            "one of the message's dead letters also changed",
        ));
    }
    Ok(changed)
}

/// Fails (1) unless each work row equals its before-image plus the assigned values.
pub async fn check_rows(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    operation: Uuid,
    items: Vec<AssignedValues>,
) -> Result<()> {
    let sql = rows_statement(tx, table);
    let tables: &[&str] = match table {
        WorkTable::Inbox => &["wh_inbox", "wh_inbox_state"],
        _ => &[table.wh_name()],
    };
    let items = items
        .into_iter()
        .map(|item| (item.ordinal, item.columns))
        .collect();

    expect_no_differences(tx, sql, tables, operation, items).await
}

/// Fails (1) unless each dead letter equals its before-image plus the assigned values. `items`
/// pairs each ordinal with those values.
pub async fn check_dead_letters(
    tx: &mut AuditedTx<'_>,
    operation: Uuid,
    items: Vec<(i32, Value)>,
) -> Result<()> {
    let sql = dead_letters_statement();
    expect_no_differences(tx, sql, &["wh_dead_letters"], operation, items).await
}

/// Like [`check_dead_letters`], for a change that has left an operator's notes and decision alone.
pub async fn check_apart_from_decisions(
    tx: &mut AuditedTx<'_>,
    operation: Uuid,
    items: Vec<(i32, Value)>,
) -> Result<()> {
    let (ordinals, assigned): (Vec<i32>, Vec<Value>) = items.into_iter().unzip();
    let mut differences =
        compare(tx, dead_letters_statement(), operation, &ordinals, assigned).await?;
    for row in differences.values_mut() {
        row.columns
            .retain(|column| !column.starts_with("operator_"));
    }
    require_none(differences.into_values(), &["wh_dead_letters"])
}

async fn expect_no_differences(
    tx: &mut AuditedTx<'_>,
    sql: Statement,
    tables: &[&str],
    operation: Uuid,
    items: Vec<(i32, Value)>,
) -> Result<()> {
    let (ordinals, assigned): (Vec<i32>, Vec<Value>) = items.into_iter().unzip();
    let differences = compare(tx, sql, operation, &ordinals, assigned).await?;
    require_none(differences.into_values(), tables)
}

fn require_none(differences: impl Iterator<Item = RowDifference>, tables: &[&str]) -> Result<()> {
    let table = tables[0];
    for row in differences {
        if !row.here {
            return Err(deviation_error(&format!("it is not in {table}")));
        }

        // Plans make no promise about columns that this program does not know.
        let is_known_column = |column: &String| tables.iter().any(|table| is_known(table, column));
        let columns: Vec<String> = row.columns.into_iter().filter(is_known_column).collect();
        if !columns.is_empty() {
            let columns = columns.join(", ");
            return Err(deviation_error(&format!("unexpected {columns} in {table}")));
        }
    }
    Ok(())
}

#[derive(FromRow)]
struct DeviationRow {
    id: Uuid,
    wrong: String,
}

/// Runs queries for deviations from the plan, and fails (1) if one finds any.
pub(super) async fn expect_no_deviations<const N: usize>(
    tx: &mut AuditedTx<'_>,
    queries: [Statement; N],
) -> Result<()> {
    let error_context = "verify the result";
    for rows in tx.batch(error_context, queries).await? {
        let deviations: Vec<DeviationRow> = read(error_context, &rows)?;
        if let Some(DeviationRow { id, wrong }) = deviations.iter().min_by_key(|row| row.id) {
            return Err(deviation_error(&format!("dead letter {id}: {wrong}")));
        }
    }
    Ok(())
}

/// Builds the error for a change whose result differs from its plan.
pub fn deviation_error(detail: &str) -> Error {
    let message = format!("the result in the database differs from the plan: {detail}");
    Error::new(ExitStatus::Failed, message).hint(format!("run {}", command!("doctor")))
}
