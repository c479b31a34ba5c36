//! Reads sagas with the configured queries. A failing query aborts the transaction, so give each call its own or use
//! the `_apart` functions.

pub mod messages;

use std::time::Duration;

use serde_json::{Value, json};
use sqlx::FromRow;

use super::configured::{self, ConfiguredQuery, within};
use crate::domain::saga::call::Answer;
use crate::domain::saga::row::parse_flag;
use crate::domain::saga::steps::Step;
use crate::domain::saga::{Definition, Row, Saga};
use crate::domain::tools::ids::parse_uuid;
use crate::error::{Error, ExitStatus, Result};
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::Statement;

/// Streams every saga of a definition to `take`, in query order. A missing `saga_id` column is a configuration error.
pub async fn each(tx: &mut ReadTx<'_>, definition: &Definition, mut take: impl FnMut(Saga)) -> Result<()> {
    let mut nameless = None;
    let query = ConfiguredQuery {
        sql: &definition.query,
        arguments: &[],
        limit: i64::MAX,
        timeout: definition.timeout,
    };
    configured::each(tx, &doing(definition), query, |row| match read(definition, row) {
        Ok(saga) => take(saga),
        Err(error) => nameless = nameless.take().or(Some(error)),
    })
    .await?;
    nameless.map_or(Ok(()), Err)
}

/// Finds sagas by id, in no particular order. It can use an index on the column behind `saga_id`.
pub async fn find(tx: &mut ReadTx<'_>, definition: &Definition, ids: &[String]) -> Result<Vec<Saga>> {
    let doing = doing(definition);
    let (file, fits) = among(&id_type(tx, &doing, &definition.query).await?);
    let ids: Vec<&String> = ids.iter().filter(|id| fits(id)).collect();
    if ids.is_empty() {
        return Ok(Vec::new());
    }
    let query = ConfiguredQuery {
        sql: &within(file, &definition.query),
        arguments: &[&json!(ids).to_string()],
        limit: i64::MAX,
        timeout: definition.timeout,
    };
    let rows = configured::rows(tx, &doing, query).await?;
    rows.into_iter().map(|row| read(definition, row)).collect()
}

/// Like [`find`], but in a read-only savepoint so that the transaction can continue.
///
/// The inner error is the query's. The outer error means that the database is unreachable.
pub async fn find_in_savepoint(
    tx: &mut ReadTx<'_>,
    definition: &Definition,
    ids: &[String],
) -> Result<Result<Vec<Saga>>> {
    apart(tx, async |tx| find(tx, definition, ids).await).await
}

/// Like [`find_in_savepoint`], for every saga of a definition.
pub async fn each_in_savepoint(
    tx: &mut ReadTx<'_>,
    definition: &Definition,
    take: impl FnMut(Saga),
) -> Result<Result<()>> {
    apart(tx, async |tx| each(tx, definition, take).await).await
}

async fn apart<T>(
    tx: &mut ReadTx<'_>,
    query: impl AsyncFnOnce(&mut ReadTx<'_>) -> Result<T>,
) -> Result<Result<T>> {
    let doing = "look at the sagas";
    tx.control(doing, sql!("service/sagas/apart.sql")).await?;
    let found = query(tx).await;
    match found {
        Err(error) if error.status() == ExitStatus::Unavailable => Err(error),
        found => {
            tx.control(doing, sql!("postgres/session/within_end.sql")).await?;
            Ok(found)
        }
    }
}

/// Reads a saga's steps in query order, or returns `None` if no steps query is configured. A row without a step name is
/// a configuration error.
pub async fn steps(tx: &mut ReadTx<'_>, definition: &Definition, saga_id: &str) -> Result<Option<Vec<Step>>> {
    let Some(sql) = &definition.steps else { return Ok(None) };
    let arguments = &[saga_id];
    let query = ConfiguredQuery { sql, arguments, limit: MOST_STEPS, timeout: definition.timeout };
    let rows = configured::rows(tx, &format!("read the steps of {}", definition.name), query).await?;
    let nameless = || {
        Error::config(format!("the steps of saga.{} have a row without step", definition.name))
            .hint("let the query name the column of the step, as in `SELECT name AS step, ..`")
    };
    rows.into_iter().map(|row| Step::read(row).ok_or_else(nameless)).collect::<Result<_>>().map(Some)
}

/// A limit that no real saga reaches.
const MOST_STEPS: i64 = 10_000;

/// Runs an SQL probe with the saga id as text in `$1`. The probe returns one row with a `durable` column and optionally
/// `unique`. If the answer can be read, the whole row is also returned as JSON.
pub async fn ask(
    tx: &mut ReadTx<'_>,
    probe: &str,
    sql: &str,
    saga_id: &str,
    timeout: Duration,
) -> Result<(Answer, Option<Value>)> {
    let query = ConfiguredQuery { sql, arguments: &[saga_id], limit: 2, timeout: Some(timeout) };
    let mut rows = configured::rows(tx, &format!("ask the probe {probe}"), query).await?;
    let unknown = |why: String| Ok((Answer::Unknown(why), None));
    let row = match rows.len() {
        0 => return unknown("it gave no row".to_owned()),
        1 => rows.swap_remove(0),
        _ => return unknown("it gave more than one row".to_owned()),
    };
    let flag = |name: &str| row.get(name).and_then(Option::as_deref).map(parse_flag).transpose();
    if !row.contains_key("durable") {
        return unknown("its row has no column durable".to_owned());
    }
    match (flag("durable"), flag("unique")) {
        (Ok(durable), Ok(unique)) => Ok((Answer::of(durable, unique), Some(json!(row)))),
        (Err(wrong), _) | (_, Err(wrong)) => unknown(wrong),
    }
}

/// Finds the type of `saga_id`, so that ids can be compared without bypassing its index.
async fn id_type(tx: &mut ReadTx<'_>, doing: &str, query: &str) -> Result<String> {
    #[derive(FromRow)]
    struct Type {
        name: String,
    }
    let sql = within(sql!("service/sagas/id_type.sql"), query);
    Ok(tx.row::<Type>(doing, Statement::configured(sql)).await?.name)
}

/// Returns the SQL that matches ids against a column of this type, and a test for ids that are valid for the type.
fn among(id_type: &str) -> (&'static str, fn(&str) -> bool) {
    match id_type {
        "uuid" => (sql!("service/sagas/among_uuids.sql"), |id| parse_uuid(id).is_ok()),
        "smallint" | "integer" | "bigint" => {
            (sql!("service/sagas/among_numbers.sql"), |id| id.parse::<i64>().is_ok())
        }
        "text" | "character varying" => (sql!("service/sagas/among_texts.sql"), |_| true),
        _ => (sql!("service/sagas/among_others.sql"), |_| true),
    }
}

fn read(definition: &Definition, row: Row) -> Result<Saga> {
    Saga::read(row).ok_or_else(|| {
        Error::config(format!("the query of saga.{} has no column saga_id", definition.name))
            .hint("let it name the column of the id, as in `SELECT id AS saga_id, ..`")
    })
}

fn doing(definition: &Definition) -> String {
    format!("read the sagas of {}", definition.name)
}
