//! Runs the operators' own SQL from the configuration file, which may use their service's own
//! tables.
//!
//! This is the only SQL that we do not declare. Each query is a single statement in a read-only
//! transaction with its own timeout, and errors are attributed to that query. Only the effect of a
//! repair may write.

use std::collections::BTreeMap;
use std::error::Error as _;
use std::time::Duration;

use sqlx::FromRow;
use sqlx::types::Json;

use crate::error::{Error, ExitStatus, Result};
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::failure::ServerError;
use crate::store::postgres::query::Query;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement};

queries! {
    // Returns the rows of a configured query, which replaces the placeholder subquery, as text
    // values by column. Long values are truncated so that a careless query cannot exhaust memory.
    ROWS = ["
        SELECT coalesce((
                   SELECT jsonb_object_agg(key,
                       CASE WHEN octet_length(value) > 8000 THEN left(value, 2000) || '...'
                            ELSE value END)
                   FROM jsonb_each_text(to_jsonb(q))), '{}') AS columns
          FROM (SELECT NULL) AS q"];

    SET_ROW_SECURITY = ["SELECT set_config('row_security', $setting, true) AS setting"];
}

/// A row as text values by column name. Numbers keep all their digits, times are formatted as in
/// JSON (RFC 3339 or `infinity`), and booleans are `true` or `false`.
pub type ConfiguredRow = BTreeMap<String, Option<String>>;

/// A configured query and its limits.
#[derive(Clone, Copy, Debug)]
pub struct ConfiguredQuery<'q> {
    /// One SELECT, VALUES or WITH statement. Arguments are bound as text to `$1`, `$2` and so on.
    pub sql: &'q str,
    pub arguments: &'q [&'q str],
    pub limit: i64,
    /// `None` uses the normal statement timeout.
    pub timeout: Option<Duration>,
}

#[derive(FromRow)]
struct ColumnsRow {
    columns: Json<ConfiguredRow>,
}

/// Runs a query and returns its rows in order.
///
/// An error aborts the transaction, so give each query its own.
pub async fn fetch_rows(
    tx: &mut ReadTx<'_>,
    error_context: &str,
    query: ConfiguredQuery<'_>,
) -> Result<Vec<ConfiguredRow>> {
    let mut rows = Vec::new();
    for_each_row(tx, error_context, query, |row| rows.push(row)).await?;
    Ok(rows)
}

/// Like [`fetch_rows`], but streams each row to `on_row` instead of collecting them.
pub async fn for_each_row(
    tx: &mut ReadTx<'_>,
    error_context: &str,
    query: ConfiguredQuery<'_>,
    mut on_row: impl FnMut(ConfiguredRow),
) -> Result<()> {
    if let Some(timeout) = query.timeout {
        tx.set_timeout(timeout).await?;
    }

    let sql = format!("{} LIMIT {}", wrap_query(ROWS, query.sql), query.limit);
    let statement = Statement::from_configured_sql(sql).numbered_params(query.arguments);

    set_row_security(tx, "off").await?;
    tx.for_each_row(error_context, statement, |row: ColumnsRow| {
        on_row(row.columns.0);
    })
    .await?;
    set_row_security(tx, "on").await
}

/// Sets `row_security` around configured SQL, if it is on for the sake of the audit log. A probe
/// from which a policy hides a payment must fail, and not say that there is none.
async fn set_row_security(tx: &mut ReadTx<'_>, setting: &'static str) -> Result<()> {
    if tx.capabilities().filters_only_audit_log() {
        let set = statement(SET_ROW_SECURITY).param("setting", setting);
        tx.batch("set row-level security", [set]).await?;
    }
    Ok(())
}

/// Builds the error for a change that depends on a failed query. An invalid query is a
/// configuration error.
///
/// `undetermined` completes "cannot determine ..", and `section` locates the query, such as
/// `[saga.checkout]`.
pub fn explain_query_failure(error: Error, undetermined: &str, section: &str) -> Error {
    // Earlier chunks of a bulk change may be committed, so the message makes no claim about what
    // changed.
    let message = format!("cannot determine {undetermined}");
    if is_invalid_query(&error) {
        return Error::config(message)
            .because(error)
            .hint(format!("fix the {section} query in the configuration file"));
    }

    let mut explained = Error::new(error.status(), message);
    if error.status() == ExitStatus::Timeout {
        explained = explained.hint(format!(
            "raise the `timeout` of {section}, or `--statement-timeout`"
        ));
    } else {
        explained = error.hints().iter().fold(explained, Error::hint);
    }
    explained.because(error)
}

/// Whether the query itself is at fault: a syntax error, an unknown name, a type mismatch or an
/// attempt to write.
fn is_invalid_query(error: &Error) -> bool {
    const READ_ONLY_TRANSACTION: &str = "25006";
    const INSUFFICIENT_PRIVILEGE: &str = "42501";

    if error.status() == ExitStatus::Config {
        return true;
    }
    let Some(server_error) = error
        .source()
        .and_then(|cause| cause.downcast_ref::<ServerError>())
    else {
        return false;
    };

    match server_error.code.as_str() {
        READ_ONLY_TRANSACTION => true,
        INSUFFICIENT_PRIVILEGE => false,
        // Unsupported feature, cardinality violation, data exception, and syntax error or unknown
        // name.
        code => matches!(code.get(..2), Some("0A" | "21" | "22" | "42")),
    }
}

/// Runs a repair statement and returns the number of affected rows. The arguments are bound as
/// text, up to the highest parameter that the statement refers to.
pub(in crate::store) async fn run_repair(
    tx: &mut AuditedTx<'_>,
    sql: &str,
    arguments: &[&str],
    timeout: Duration,
) -> Result<u64> {
    tx.set_timeout(timeout).await?;

    let highest_parameter = (1..=arguments.len())
        .rev()
        .find(|number| sql.contains(&format!("${number}")));
    let statement = Statement::from_configured_sql(sql.to_owned())
        .numbered_params(&arguments[..highest_parameter.unwrap_or_default()]);

    set_row_security(tx, "off").await?;
    let row_count = tx.execute("run the repair", statement).await?;
    set_row_security(tx, "on").await?;
    Ok(row_count)
}

/// Substitutes `query` for the text between `FROM (` and `) AS q` in `wrapper`. The query goes on
/// its own lines because it may end in a comment.
pub(in crate::store) fn wrap_query(wrapper: Query, query: &str) -> String {
    let wrapper = wrapper.text();
    let query = query.trim_end().trim_end_matches(';');
    match (wrapper.split_once("FROM ("), wrapper.rsplit_once(") AS q")) {
        (Some((before, _)), Some((_, after))) => {
            format!("{before}FROM (\n{query}\n) AS q{}", after.trim_end())
        }
        _ => query.to_owned(),
    }
}
