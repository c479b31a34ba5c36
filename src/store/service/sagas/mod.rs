//! Reads sagas with the configured queries. A failing query aborts the transaction, so give each
//! call its own or use the `_in_savepoint` functions.

pub mod library;
pub mod messages;

use std::time::Duration;

use serde_json::{Value, json};

use super::configured::{self, ConfiguredQuery, wrap_query};
use crate::base::ids::parse_uuid;
use crate::domain::saga::call::ProbeAnswer;
use crate::domain::saga::library::SagaItemCounts;
use crate::domain::saga::row::parse_flag;
use crate::domain::saga::steps::SagaStep;
use crate::domain::saga::{Saga, SagaDefinition, SagaQueryRow};
use crate::error::{Error, ExitStatus, Result};
use crate::store::postgres::prefetch::ROLL_BACK_SAVEPOINT;
use crate::store::postgres::query::Query;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::Statement;

queries! {
    // Finds the type of saga_id without reading any rows. The configured query replaces the
    // placeholder subquery.
    ID_TYPE = ["
        SELECT pg_typeof((SELECT q.saga_id
                          FROM (SELECT NULL AS saga_id) AS q LIMIT 0))::text AS name"];

    // Selects the rows whose UUID saga_id is in the JSON array $1. The configured query replaces
    // the placeholder subquery.
    AMONG_UUIDS = ["
        SELECT q.*
          FROM (SELECT NULL::uuid AS saga_id) AS q
         WHERE q.saga_id = ANY (ARRAY(SELECT jsonb_array_elements_text($1::jsonb))::uuid[])"];

    // Selects the rows whose integer saga_id is in the JSON array $1. The configured query replaces
    // the placeholder subquery.
    AMONG_NUMBERS = ["
        SELECT q.*
          FROM (SELECT NULL::bigint AS saga_id) AS q
         WHERE q.saga_id = ANY (ARRAY(SELECT jsonb_array_elements_text($1::jsonb))::bigint[])"];

    // Selects the rows whose text saga_id is in the JSON array $1. The configured query replaces
    // the placeholder subquery.
    AMONG_TEXTS = ["
        SELECT q.*
          FROM (SELECT NULL::text AS saga_id) AS q
         WHERE q.saga_id = ANY (ARRAY(SELECT jsonb_array_elements_text($1::jsonb)))"];

    // Selects the rows whose saga_id, of any type, is in the JSON array $1. The configured query
    // replaces the placeholder subquery.
    AMONG_OTHERS = ["
        SELECT q.*
          FROM (SELECT NULL AS saga_id) AS q
         WHERE to_jsonb(q) ->> 'saga_id' =
               ANY (ARRAY(SELECT jsonb_array_elements_text($1::jsonb)))"];
}

/// Streams every saga of a definition to `on_saga`, in query order. A missing `saga_id` column is a
/// configuration error.
pub async fn for_each(
    tx: &mut ReadTx<'_>,
    definition: &SagaDefinition,
    mut on_saga: impl FnMut(Saga),
) -> Result<()> {
    let mut first_error = None;
    let query = ConfiguredQuery {
        sql: &definition_sql(tx, definition).await?,
        arguments: &[],
        limit: i64::MAX,
        timeout: definition.timeout,
    };

    configured::for_each_row(
        tx,
        &error_context_for(definition),
        query,
        |row| match parse_saga(definition, row) {
            Ok(saga) => on_saga(saga),
            Err(error) => {
                first_error.get_or_insert(error);
            }
        },
    )
    .await?;

    first_error.map_or(Ok(()), Err)
}

/// Finds sagas by id, in no particular order. It can use an index on the column behind `saga_id`.
pub async fn find(
    tx: &mut ReadTx<'_>,
    definition: &SagaDefinition,
    ids: &[String],
) -> Result<Vec<Saga>> {
    let error_context = error_context_for(definition);
    let sql = definition_sql(tx, definition).await?;
    let (wrapper, is_valid) = id_filter(&fetch_id_type(tx, &error_context, &sql).await?);
    let ids: Vec<&String> = ids.iter().filter(|id| is_valid(id)).collect();
    if ids.is_empty() {
        return Ok(Vec::new());
    }

    let query = ConfiguredQuery {
        sql: &wrap_query(wrapper, &sql),
        arguments: &[&json!(ids).to_string()],
        limit: i64::MAX,
        timeout: definition.timeout,
    };
    let rows = configured::fetch_rows(tx, &error_context, query).await?;

    rows.into_iter()
        .map(|row| parse_saga(definition, row))
        .collect()
}

/// Returns the query of a definition. A definition without a query extends the library's sagas of
/// that name.
async fn definition_sql(tx: &mut ReadTx<'_>, definition: &SagaDefinition) -> Result<String> {
    if !definition.query.is_empty() {
        return Ok(definition.query.clone());
    }
    let tables = library::SagaTables::require(tx).await?;
    Ok(tables.sagas_sql(tx, &definition.name))
}

/// The result of a query that ran in a savepoint. The transaction can continue even if it is an
/// error, unlike after an error in the `Result` around it.
pub type SavepointResult<T> = Result<T>;

/// Like [`find`], but in a read-only savepoint so that the transaction can continue.
pub async fn find_in_savepoint(
    tx: &mut ReadTx<'_>,
    definition: &SagaDefinition,
    ids: &[String],
) -> Result<SavepointResult<Vec<Saga>>> {
    in_savepoint(tx, async |tx| find(tx, definition, ids).await).await
}

/// Like [`find_in_savepoint`], for every saga of a definition.
pub async fn for_each_in_savepoint(
    tx: &mut ReadTx<'_>,
    definition: &SagaDefinition,
    on_saga: impl FnMut(Saga),
) -> Result<SavepointResult<()>> {
    in_savepoint(tx, async |tx| for_each(tx, definition, on_saga).await).await
}

async fn in_savepoint<T>(
    tx: &mut ReadTx<'_>,
    query: impl AsyncFnOnce(&mut ReadTx<'_>) -> Result<T>,
) -> Result<SavepointResult<T>> {
    let error_context = "read the sagas";
    // The savepoint is always rolled back, so the query can neither change anything nor abort our
    // transaction.
    let begin = "SAVEPOINT within; SET LOCAL transaction_read_only = on";
    tx.run_control(error_context, begin).await?;

    match query(tx).await {
        Err(error) if error.status() == ExitStatus::Unavailable => Err(error),
        result => {
            tx.run_control(error_context, ROLL_BACK_SAVEPOINT).await?;
            Ok(result)
        }
    }
}

/// Reads a saga's steps in query order, or returns `None` if no steps query is configured. A row
/// without a step name is a configuration error.
pub async fn fetch_steps(
    tx: &mut ReadTx<'_>,
    definition: &SagaDefinition,
    saga_id: &str,
) -> Result<Option<Vec<SagaStep>>> {
    let Some(sql) = &definition.steps_query else {
        return Ok(None);
    };

    let query = ConfiguredQuery {
        sql,
        arguments: &[saga_id],
        limit: MAX_STEPS,
        timeout: definition.timeout,
    };
    let error_context = format!("read the steps of {}", definition.name);
    let rows = configured::fetch_rows(tx, &error_context, query).await?;

    let missing_step = || {
        Error::config(format!(
            "the steps query for saga.{} returned a row with no step",
            definition.name
        ))
        .hint("give the step column an alias, as in `SELECT name AS step, ..`")
    };

    rows.into_iter()
        .map(|row| SagaStep::from_row(row).ok_or_else(missing_step))
        .collect::<Result<_>>()
        .map(Some)
}

/// A limit that no real saga reaches.
const MAX_STEPS: i64 = 10_000;

/// Runs an SQL probe with the saga id as text in `$1`. The probe returns one row with a `durable`
/// column and optionally `unique`.
///
/// Returns the probe's answer and, if that could be parsed, the whole row as JSON.
pub async fn run_probe(
    tx: &mut ReadTx<'_>,
    probe: &str,
    sql: &str,
    saga_id: &str,
    timeout: Duration,
) -> Result<(ProbeAnswer, Option<Value>)> {
    let query = ConfiguredQuery {
        sql,
        arguments: &[saga_id],
        limit: 2,
        timeout: Some(timeout),
    };
    let mut rows = configured::fetch_rows(tx, &format!("run the probe {probe}"), query).await?;

    let unknown = |reason: String| Ok((ProbeAnswer::Unknown(reason), None));
    let row = match rows.len() {
        0 => return unknown("it returned no rows".to_owned()),
        1 => rows.swap_remove(0),
        _ => return unknown("it returned more than one row".to_owned()),
    };
    if !row.contains_key("durable") {
        return unknown("its row has no durable column".to_owned());
    }

    let flag = |name: &str| {
        row.get(name)
            .and_then(Option::as_deref)
            .map(parse_flag)
            .transpose()
    };
    match (flag("durable"), flag("unique")) {
        (Ok(durable), Ok(unique)) => {
            Ok((ProbeAnswer::from_flags(durable, unique), Some(json!(row))))
        }
        (Err(problem), _) | (_, Err(problem)) => unknown(problem),
    }
}

/// Finds the type of `saga_id`, so that ids can be compared without bypassing its index.
async fn fetch_id_type(tx: &mut ReadTx<'_>, error_context: &str, query: &str) -> Result<String> {
    let sql = wrap_query(ID_TYPE, query);
    let (name,) = tx
        .fetch_one(error_context, Statement::from_configured_sql(sql))
        .await?;
    Ok(name)
}

/// Returns the SQL that matches ids against a column of this type, and a test for ids that are
/// valid for the type.
fn id_filter(id_type: &str) -> (Query, fn(&str) -> bool) {
    match id_type {
        "uuid" => (AMONG_UUIDS, |id| parse_uuid(id).is_ok()),
        "smallint" | "integer" | "bigint" => (AMONG_NUMBERS, |id| id.parse::<i64>().is_ok()),
        "text" | "character varying" => (AMONG_TEXTS, |_| true),
        _ => (AMONG_OTHERS, |_| true),
    }
}

fn parse_saga(definition: &SagaDefinition, row: SagaQueryRow) -> Result<Saga> {
    let progress = definition
        .is_library_saga()
        .then(|| SagaItemCounts::from_row(&row).summary(None));
    let saga = Saga::from_row(row).map(|saga| Saga {
        progress: progress.or(saga.progress),
        ..saga
    });

    saga.ok_or_else(|| {
        Error::config(format!(
            "the saga.{} query has no saga_id column",
            definition.name
        ))
        .hint("give the id column an alias, as in `SELECT id AS saga_id, ..`")
    })
}

fn error_context_for(definition: &SagaDefinition) -> String {
    format!("read the sagas of {}", definition.name)
}
