//! A SQL statement and its arguments. If possible, the arguments are inlined as literals to save a
//! round trip.
//!
//! Bound parameters cost two round trips. Plain text costs one, which it can share with other
//! statements. A statement is therefore sent as text if all of its arguments have a literal (see
//! [`Argument`]). Neither form leaves anything in the session, so both work behind a pooler in
//! transaction mode.

use std::borrow::Cow;
use std::time::Duration;

use sqlx::postgres::PgArguments;
use sqlx::{Arguments, AssertSqlSafe, Encode, Postgres, Type, TypeInfo};

use super::argument::Argument;
use super::catalog::Capabilities;
use super::depth::ScanCutoff;
use super::query::{NOTHING, Query};
use super::session::SqlRewriter;

queries! {
    // $1 milliseconds
    SET_TIMEOUT = ["SELECT set_config('statement_timeout', $1::text, true)"];
}

/// A driver query with bound parameters.
type BoundQuery = sqlx::query::Query<'static, Postgres, PgArguments>;

/// A statement that a transaction rewrites for the service's schema and sends.
#[derive(Clone)]
pub struct Statement {
    /// The declared query, or `None` for SQL from the configuration.
    query: Option<Query>,
    sql: Cow<'static, str>,
    arguments: Result<PgArguments, String>,
    /// The arguments as SQL, unless one of them has to be bound.
    literals: Option<Vec<String>>,
    scan_cutoff: Option<ScanCutoff>,
    /// Overrides the error context of the batch that the statement is sent in.
    pub(super) error_context: Option<&'static str>,
}

/// Creates a statement from a declared query, with no arguments yet.
pub(in crate::store) fn statement(query: Query) -> Statement {
    Statement {
        query: Some(query),
        sql: query.text(),
        arguments: Ok(PgArguments::default()),
        literals: Some(Vec::new()),
        scan_cutoff: None,
        error_context: None,
    }
}

/// Like [`statement`], but sends nothing and returns no rows unless `condition` holds.
pub(in crate::store) fn statement_if(condition: bool, query: Query) -> Statement {
    statement(if condition { query } else { NOTHING })
}

/// Creates a driver query to run directly on a connection, without rewriting it for a schema.
pub(in crate::store) fn unrewritten_query(query: Query) -> BoundQuery {
    sqlx::query(AssertSqlSafe(strip_comments(&query.text()))).persistent(false)
}

impl Statement {
    /// Creates a statement from SQL in the configuration. It is not rewritten, because the user's
    /// tables may be named like shapes. It is never sent as text, so the server accepts only a
    /// single statement.
    pub(in crate::store) fn from_configured_sql(sql: String) -> Self {
        Self {
            query: None,
            sql: sql.into(),
            literals: None,
            ..statement(NOTHING)
        }
    }

    /// Creates a statement that sets the timeout for each later statement of the transaction.
    pub(in crate::store) fn set_timeout(timeout: Duration) -> Self {
        statement(SET_TIMEOUT).bind(i64::try_from(timeout.as_millis().max(1)).unwrap_or(i64::MAX))
    }

    /// Adds the next argument. If it cannot be encoded, sending the statement fails.
    pub(in crate::store) fn bind<'v, V>(mut self, value: V) -> Self
    where
        V: Argument + Encode<'v, Postgres> + Type<Postgres>,
    {
        self.literals = self.literals.and_then(|mut literals| {
            literals.push(format!(
                "({}::{})",
                value.to_literal()?,
                V::type_info().name()
            ));
            Some(literals)
        });

        if let Ok(arguments) = &mut self.arguments
            && let Err(error) = arguments.add(value)
        {
            self.arguments = Err(error.to_string());
        }
        self
    }

    /// Stops the statement's scan of `outbox_part` or `dead_letters_part` at `scan_cutoff`.
    pub(in crate::store) fn with_scan_cutoff(self, scan_cutoff: Option<ScanCutoff>) -> Self {
        Self {
            scan_cutoff,
            ..self
        }
    }

    /// Gives the statement its own error context, for a batch whose other statements do something
    /// else.
    pub(in crate::store) fn with_error_context(self, error_context: &'static str) -> Self {
        Self {
            error_context: Some(error_context),
            ..self
        }
    }

    /// Fills in a placeholder, such as `{table}`.
    pub(in crate::store) fn fill_placeholder(self, placeholder: &str, sql: &str) -> Self {
        Self {
            sql: self.sql.replace(placeholder, sql).into(),
            ..self
        }
    }

    pub(in crate::store) fn is_declared_for(&self, table: &str) -> bool {
        self.query
            .is_some_and(|query| query.tables.contains(&table))
    }

    pub(in crate::store) fn ends_with(&self, part: &str) -> bool {
        self.sql.ends_with(part)
    }

    /// Whether the SQL is ours rather than from the configuration.
    fn is_built_in(&self) -> bool {
        self.query.is_some()
    }

    /// Whether the statement changes a setting of the transaction.
    pub(super) fn changes_setting(&self) -> bool {
        self.query
            .is_some_and(|query| query.name == SET_TIMEOUT.name)
    }

    /// Whether the statement is run for its result.
    pub(super) fn returns_result(&self) -> bool {
        !self.changes_setting() && !self.sql.is_empty()
    }

    /// Returns the SQL for a schema, with its `$n` parameters still in place.
    pub(in crate::store) fn rewritten_sql(
        &self,
        rewrite: SqlRewriter,
        schema: &Capabilities,
    ) -> String {
        if self.is_built_in() {
            rewrite(&self.sql, schema, self.scan_cutoff)
        } else {
            self.sql.to_string()
        }
    }

    /// Converts the statement to the cheapest form in which it can be sent.
    pub(super) fn into_wire(self, rewrite: SqlRewriter, schema: &Capabilities) -> WireStatement {
        if self.is_built_in() && self.sql.is_empty() {
            return WireStatement::Text(String::new());
        }

        match &self.literals {
            Some(literals) => WireStatement::Text(inline_literals(
                &self.rewritten_sql(rewrite, schema),
                literals,
            )),
            None => WireStatement::Bound(self.into_bound(rewrite, schema)),
        }
    }

    pub(super) fn into_bound(self, rewrite: SqlRewriter, schema: &Capabilities) -> BoundStatement {
        let mut sql = self.rewritten_sql(rewrite, schema);
        if self.is_built_in() {
            sql = strip_comments(&sql);
        }

        BoundStatement {
            sql,
            arguments: self.arguments,
        }
    }
}

/// A statement in the form in which it is sent.
#[derive(Clone)]
pub(super) enum WireStatement {
    Text(String),
    Bound(BoundStatement),
}

impl WireStatement {
    pub fn text(&self) -> Option<&str> {
        match self {
            Self::Text(text) => Some(text),
            Self::Bound(_) => None,
        }
    }
}

#[derive(Clone)]
pub(super) struct BoundStatement {
    sql: String,
    arguments: Result<PgArguments, String>,
}

impl BoundStatement {
    pub fn into_query(self) -> Result<BoundQuery, sqlx::Error> {
        let arguments = self
            .arguments
            .map_err(|error| sqlx::Error::Encode(error.into()))?;
        Ok(sqlx::query_with(AssertSqlSafe(self.sql), arguments).persistent(false))
    }
}

/// Strips the comments from `sql`, because the database's encoding may lack their characters.
pub(super) fn strip_comments(sql: &str) -> String {
    inline_literals(sql, &[])
}

/// Replaces the parameters of `sql` by `literals` and drops its comments. Quoted text stays as it
/// is.
pub(super) fn inline_literals(sql: &str, literals: &[String]) -> String {
    let mut text = String::with_capacity(sql.len());
    let mut rest = sql;
    while let Some(start) = find_delimiter(rest) {
        text.push_str(&rest[..start]);
        let (delimiter, tail) = rest[start..].split_at(1);
        // The delimiter starts a comment, a minus sign, a parameter or quoted text.
        let body_length = match delimiter {
            "-" if tail.starts_with('-') => tail.find('\n').unwrap_or(tail.len()),
            "-" => 0,
            "$" => tail.bytes().take_while(u8::is_ascii_digit).count(),
            quote => tail.find(quote).map_or(tail.len(), |end| end + 1),
        };
        let body = &tail[..body_length];

        let parameter = if delimiter == "$" {
            body.parse::<usize>().ok()
        } else {
            None
        };
        match parameter.and_then(|number| literals.get(number.checked_sub(1)?)) {
            Some(literal) => text.push_str(literal),
            // Drop a comment.
            None if delimiter == "-" && !body.is_empty() => {}
            // Copy anything else.
            None => text.extend([delimiter, body]),
        }

        rest = &tail[body_length..];
    }

    text + rest
}

/// Returns the offset of the first character that may start quoted text, a comment or a parameter.
/// It matches bytes, which is many times faster than `str::find` in a debug build.
fn find_delimiter(sql: &str) -> Option<usize> {
    let mut rest = sql.as_bytes();
    loop {
        match rest {
            [b'\'' | b'"' | b'-' | b'$', ..] => return Some(sql.len() - rest.len()),
            [_, tail @ ..] => rest = tail,
            [] => return None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn to_wire(statement: Statement) -> WireStatement {
        statement.into_wire(|sql, _, _| sql.to_owned(), &Capabilities::default())
    }

    #[test]
    fn parameters_are_replaced_only_in_code() {
        let sql = "-- $1 isn't here\nSELECT $2 - $1, '$1 -- it''s', \"$2\" -- $1\nWHERE $10";
        let text = inline_literals(sql, &["one".to_owned(), "$1".to_owned()]);
        assert_eq!(text, "\nSELECT $1 - one, '$1 -- it''s', \"$2\" \nWHERE $10");
    }

    #[test]
    fn one_untrusted_argument_makes_the_whole_statement_bound() {
        let select = statement(Query {
            parts: &["SELECT $1, $2"],
            ..NOTHING
        })
        .bind(-4_i32);
        assert_eq!(
            to_wire(select.clone().bind("o'b\\c")).text(),
            Some(r"SELECT (E'-4'::INT4), (E'o''b\\c'::TEXT)")
        );
        assert_eq!(to_wire(select.bind("typed".to_owned())).text(), None);
    }

    /// Only ASCII exists in every server encoding.
    #[test]
    fn our_sql_is_ascii() {
        fn list_files(dir: &std::path::Path) -> Vec<std::path::PathBuf> {
            let paths = std::fs::read_dir(dir)
                .unwrap()
                .map(|entry| entry.unwrap().path());
            paths
                .flat_map(|path| {
                    if path.is_dir() {
                        list_files(&path)
                    } else {
                        vec![path]
                    }
                })
                .collect()
        }

        for query in Query::all() {
            assert!(strip_comments(&query.text()).is_ascii(), "{}", query.name);
        }

        let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR"));
        for path in list_files(&root.join("src/store"))
            .iter()
            .filter(|path| path.extension().unwrap() == "sql")
        {
            assert!(
                strip_comments(&std::fs::read_to_string(path).unwrap()).is_ascii(),
                "{path:?}"
            );
        }

        // Migrations are sent with their comments.
        for path in list_files(&root.join("migrations/operator")) {
            assert!(
                std::fs::read_to_string(&path).unwrap().is_ascii(),
                "{path:?}"
            );
        }
    }

    #[test]
    fn configured_sql_never_goes_as_text() {
        assert_eq!(
            to_wire(Statement::from_configured_sql(
                "SELECT 1; SELECT 2".to_owned()
            ))
            .text(),
            None
        );
    }
}
