//! Queries that stand in the configuration file: SQL of the operators' own, on tables that only their service has.
//!
//! The one place where SQL does not come from a file of ours. Such a query is one statement, in a transaction that
//! cannot write, under a time limit of its own; what it runs into is an error of that query. Only the effect of a repair
//! writes.

use std::collections::BTreeMap;
use std::error::Error as _;
use std::time::Duration;

use sqlx::types::Json;
use sqlx::{AssertSqlSafe, FromRow};

use crate::error::{Error, ExitStatus, Result};
use crate::store::postgres::batch::Inline;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::failure::Refusal;
use crate::store::postgres::read::ReadTx;

/// A row: its columns by name, each value as text. A number keeps all of its digits, a time is as in JSON (RFC 3339,
/// or `infinity`), a truth value `true` or `false`.
pub type ConfiguredRow = BTreeMap<String, Option<String>>;

/// A query of the configuration, and how far it may go.
#[derive(Clone, Copy, Debug)]
pub struct ConfiguredQuery<'q> {
    /// One SELECT (or VALUES, or WITH), `$1` and so on being the arguments, as text.
    pub sql: &'q str,
    /// The arguments.
    pub arguments: &'q [&'q str],
    /// How many rows are read at most.
    pub limit: i64,
    /// How long it may take; `None`: as long as any other statement.
    pub timeout: Option<Duration>,
}

#[derive(FromRow)]
struct Columns {
    columns: Json<ConfiguredRow>,
}

/// The rows of a query, in its order. `doing` completes "could not ..". After an error the transaction can do nothing
/// more, so each query wants one of its own.
///
/// # Errors
/// What the server says to the query: what it cannot understand or may not read, a time limit passed.
pub async fn rows(
    tx: &mut ReadTx<'_>,
    doing: &str,
    query: ConfiguredQuery<'_>,
) -> Result<Vec<ConfiguredRow>> {
    let mut rows = Vec::new();
    each(tx, doing, query, |row| rows.push(row)).await?;
    Ok(rows)
}

/// As [`rows`], each row given to `take` as it arrives, so that they are never in memory together.
///
/// # Errors
/// As [`rows`].
pub async fn each(
    tx: &mut ReadTx<'_>,
    doing: &str,
    query: ConfiguredQuery<'_>,
    mut take: impl FnMut(ConfiguredRow),
) -> Result<()> {
    if let Some(limit) = query.timeout {
        tx.batch("set a time limit", [Inline::limit(limit)]).await?;
    }
    let sql = format!("{} LIMIT {}", within(sql!("service/configured/rows.sql"), query.sql), query.limit);
    let mut statement = sqlx::query(AssertSqlSafe(sql)).persistent(false);
    for argument in query.arguments {
        statement = statement.bind(*argument);
    }
    tx.each(doing, statement, |row: Columns| take(row.columns.0)).await
}

/// Why a change ends that has to know what a query of the configuration says. `unknown` completes "it is not known ..";
/// `section`: where the query stands, as `[saga.checkout]`. Where the query itself is wrong, the configuration is.
pub fn unanswered(error: Error, unknown: &str, section: &str) -> Error {
    // Earlier chunks of a change of many may be committed, so that nothing is said of what was changed.
    let message = format!("it is not known {unknown}");
    if is_wrong(&error) {
        return Error::config(message)
            .because(error)
            .hint(format!("mend the query of {section} in the configuration file"));
    }
    let told = Error::new(error.status(), message);
    let told = match error.status() {
        ExitStatus::Timeout => told
            .hint(format!("give the query of {section} more time: its `timeout`, or `--statement-timeout`")),
        _ => error.hints().iter().fold(told, |told, hint| told.hint(hint)),
    };
    told.because(error)
}

/// Whether no server would answer the query: it is no SQL, names what is not there, compares what cannot be compared, or writes.
fn is_wrong(error: &Error) -> bool {
    let code =
        error.source().and_then(|cause| cause.downcast_ref::<Refusal>()).map(|refusal| refusal.code.as_str());
    let wrong = |code: &str| {
        let class = code.get(..2).unwrap_or_default();
        code == "25006" || code != "42501" && ["0A", "21", "22", "42"].contains(&class)
    };
    error.status() == ExitStatus::Config || code.is_some_and(wrong)
}

/// Runs the statement of a repair; gives how many rows it was about. It gets those of the arguments that it names, as text.
///
/// # Errors
/// What the server says to it.
pub(in crate::store) async fn effect(
    tx: &mut AuditedTx<'_>,
    sql: &str,
    arguments: &[&str],
    timeout: Duration,
) -> Result<u64> {
    tx.batch("set a time limit", [Inline::limit(timeout)]).await?;
    let named = (1..=arguments.len()).rev().find(|number| sql.contains(&format!("${number}")));
    let mut statement = sqlx::query(AssertSqlSafe(sql)).persistent(false);
    for argument in &arguments[..named.unwrap_or_default()] {
        statement = statement.bind(*argument);
    }
    tx.execute("make the repair", statement).await
}

/// One of our files, in which a query takes the place of what stands between `FROM (` and `) AS q`: on lines of its own,
/// for it may end in a comment.
pub(in crate::store) fn within(file: &'static str, query: &str) -> String {
    let query = query.trim_end().trim_end_matches(';');
    match file.split_once("FROM (").zip(file.rsplit_once(") AS q")) {
        Some(((before, _), (_, after))) => format!("{before}FROM (\n{query}\n) AS q{}", after.trim_end()),
        None => query.to_owned(),
    }
}
