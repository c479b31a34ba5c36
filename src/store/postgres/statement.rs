//! A SQL statement and the values of its named parameters.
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
use super::sql_text::{replace_parameters, strip_comments};

queries! {
    SET_TIMEOUT = ["SELECT set_config('statement_timeout', $milliseconds::text, true)"];
}

pub(super) const AVOID_SORTING: &str = "SET LOCAL enable_sort = off";
pub(super) const ALLOW_SORTING: &str = "SET LOCAL enable_sort TO DEFAULT";

/// A driver query with bound parameters.
type BoundQuery = sqlx::query::Query<'static, Postgres, PgArguments>;

/// From how many rows an answer, with its error texts, can take long on a slow link.
pub(in crate::store) const MANY_ROWS: usize = 64;

/// A statement that a transaction rewrites for the service's schema and sends.
#[derive(Clone)]
pub struct Statement {
    /// The declared query, or `None` for SQL from the configuration.
    query: Option<Query>,
    sql: Cow<'static, str>,
    arguments: Result<PgArguments, String>,
    /// The name of each argument.
    names: Vec<&'static str>,
    /// The arguments as SQL, unless one of them has to be bound.
    literals: Option<Vec<String>>,
    scan_cutoff: Option<ScanCutoff>,
    /// See [`in_index_order`](Self::in_index_order).
    pub(super) avoids_sorting: bool,
    /// Whether it asks about so many rows that its answer can take long on a slow link.
    pub(super) is_large: bool,
    /// The timeout that it sets for later statements, if it sets one.
    pub(super) new_timeout: Option<Duration>,
    /// See [`prefetched_within`](Self::prefetched_within).
    pub(super) prefetch_timeout: Option<Duration>,
    /// Overrides the error context of the batch that the statement is sent in.
    pub(super) error_context: Option<&'static str>,
}

/// All that decides a statement's text on one schema. Comparing it is much cheaper than rewriting
/// the statement.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct TextKey {
    sql: Cow<'static, str>,
    names: Vec<&'static str>,
    literals: Vec<String>,
    scan_cutoff: Option<ScanCutoff>,
}

/// Creates a statement from a declared query, with no arguments yet.
pub(in crate::store) fn statement(query: Query) -> Statement {
    Statement {
        query: Some(query),
        sql: query.text(),
        arguments: Ok(PgArguments::default()),
        names: Vec::new(),
        literals: Some(Vec::new()),
        scan_cutoff: None,
        avoids_sorting: false,
        is_large: false,
        new_timeout: None,
        prefetch_timeout: None,
        error_context: None,
    }
}

/// Like [`statement`], but sends nothing and returns no rows unless `condition` holds.
pub(in crate::store) fn statement_if(condition: bool, query: Query) -> Statement {
    statement(if condition { query } else { NOTHING })
}

/// Creates a driver query to run directly on a connection, without rewriting it for a schema. Its
/// parameters are numbered.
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
        // The server rejects anything larger, which would be more than 24 days.
        let milliseconds = i32::try_from(timeout.as_millis().max(1)).unwrap_or(i32::MAX);
        Self {
            new_timeout: Some(timeout),
            ..statement(SET_TIMEOUT).param("milliseconds", milliseconds)
        }
    }

    /// Gives a value to the parameter `$name`. If it cannot be encoded, sending the statement
    /// fails.
    pub(in crate::store) fn param<'v, V>(mut self, name: &'static str, value: V) -> Self
    where
        V: Argument + Encode<'v, Postgres> + Type<Postgres>,
    {
        self.is_large |= value.value_count() > MANY_ROWS;
        self.names.push(name);
        self.literals = self.literals.and_then(|mut literals| {
            literals.push(format!(
                "({}::{})",
                value.to_literal()?,
                V::type_info().name()
            ));
            Some(literals)
        });

        self.push_argument(value);
        self
    }

    /// Gives values to `$1`, `$2` and so on in configured SQL, which has no named parameters.
    pub(in crate::store) fn numbered_params(mut self, values: &[&str]) -> Self {
        for value in values {
            self.push_argument(value);
        }
        self
    }

    fn push_argument<'v>(&mut self, value: impl Encode<'v, Postgres> + Type<Postgres>) {
        if let Ok(arguments) = &mut self.arguments
            && let Err(error) = arguments.add(value)
        {
            self.arguments = Err(error.to_string());
        }
    }

    /// Stops the statement's scan of `outbox_part` or `dead_letters_part` at `scan_cutoff`.
    pub(in crate::store) fn with_scan_cutoff(self, scan_cutoff: Option<ScanCutoff>) -> Self {
        Self {
            scan_cutoff,
            ..self
        }
    }

    /// Makes the planner read rows through an index that has the order which the statement asks
    /// for, if there is one. This also affects the statements that are batched or prefetched with
    /// it.
    ///
    /// If a queue was nearly empty when it was analyzed, the planner otherwise reads the smallest
    /// index from end to end, and sorts the few rows that it expects.
    pub(in crate::store) fn in_index_order(self) -> Self {
        Self {
            avoids_sorting: true,
            ..self
        }
    }

    /// Gives the statement a timeout that the statements prefetched with it don't share.
    pub(in crate::store) fn prefetched_within(self, timeout: Duration) -> Self {
        Self {
            prefetch_timeout: Some(timeout),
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

    pub(in crate::store) fn contains(&self, part: &str) -> bool {
        self.sql.contains(part)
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

    /// Returns `None` if the statement can't be sent as text, because it has to bind an argument.
    pub(super) fn text_key(&self) -> Option<TextKey> {
        let literals = if self.is_nothing() {
            Vec::new()
        } else {
            self.literals.clone()?
        };

        Some(TextKey {
            sql: self.sql.clone(),
            names: self.names.clone(),
            literals,
            scan_cutoff: self.scan_cutoff,
        })
    }

    /// Whether [`statement_if`] has left the statement out.
    fn is_nothing(&self) -> bool {
        self.is_built_in() && self.sql.is_empty()
    }

    /// Returns the SQL for a schema, with its parameters still in place.
    pub(in crate::store) fn rewritten_sql(
        &self,
        rewrite: SqlRewriter,
        schema: &Capabilities,
    ) -> String {
        if self.is_built_in() {
            rewrite(&strip_comments(&self.sql), schema, self.scan_cutoff)
        } else {
            self.sql.to_string()
        }
    }

    /// Converts the statement to the cheapest form in which it can be sent.
    pub(super) fn into_wire(self, rewrite: SqlRewriter, schema: &Capabilities) -> WireStatement {
        if self.is_nothing() {
            return WireStatement::Text(String::new());
        }

        match &self.literals {
            Some(literals) => {
                let sql = self.rewritten_sql(rewrite, schema);
                WireStatement::Text(self.resolve_names(&sql, |index| literals[index].clone()))
            }
            None => WireStatement::Bound(self.into_bound(rewrite, schema)),
        }
    }

    pub(super) fn into_bound(self, rewrite: SqlRewriter, schema: &Capabilities) -> BoundStatement {
        let mut sql = self.rewritten_sql(rewrite, schema);
        if self.is_built_in() || !self.names.is_empty() {
            sql = self.resolve_names(&sql, |index| format!("${}", index + 1));
        }

        BoundStatement {
            sql,
            arguments: self.arguments,
        }
    }

    /// Replaces each named parameter by the SQL for the argument at its index.
    ///
    /// In a debug build, a name without a value or a value without a name panics. In a release
    /// build, the server rejects the former and ignores the latter.
    fn resolve_names(&self, sql: &str, argument_sql: impl Fn(usize) -> String) -> String {
        let query = self.query.map_or("a statement", |query| query.name);
        let mut is_used = vec![false; self.names.len()];

        let sql = replace_parameters(sql, |name| {
            let index = self.names.iter().position(|known| *known == name);
            debug_assert!(index.is_some(), "{query} has no value for ${name}");
            is_used[index?] = true;
            index.map(&argument_sql)
        });

        for (name, is_used) in self.names.iter().zip(is_used) {
            debug_assert!(is_used, "{query} does not use ${name}");
        }
        sql
    }
}

/// A statement in the form in which it is sent.
#[derive(Clone)]
pub(super) enum WireStatement {
    Text(String),
    Bound(BoundStatement),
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

#[cfg(test)]
mod tests {
    use super::*;

    fn to_wire(statement: Statement) -> WireStatement {
        statement.into_wire(|sql, _, _| sql.to_owned(), &Capabilities::default())
    }

    fn select_two() -> Statement {
        statement(Query {
            parts: &["SELECT $text, $number -- $comment"],
            ..NOTHING
        })
    }

    #[test]
    fn trusted_arguments_are_written_into_the_text() {
        let select = select_two().param("number", -4_i32).param("text", "o'b\\c");
        let WireStatement::Text(text) = to_wire(select) else {
            panic!("the statement is bound");
        };
        assert_eq!(text, r"SELECT (E'o''b\\c'::TEXT), (E'-4'::INT4) ");
    }

    #[test]
    fn one_untrusted_argument_makes_the_whole_statement_bound() {
        let select = select_two()
            .param("number", -4_i32)
            .param("text", "typed".to_owned());
        let WireStatement::Bound(bound) = to_wire(select) else {
            panic!("the statement is text");
        };
        assert_eq!(bound.sql, "SELECT $2, $1 ");
    }

    #[test]
    #[should_panic = "has no value for $text"]
    fn a_name_needs_a_value() {
        to_wire(select_two().param("number", 1));
    }

    #[test]
    #[should_panic = "does not use $comment"]
    fn a_value_needs_a_name() {
        let select = select_two().param("number", 1).param("text", "a");
        to_wire(select.param("comment", "b".to_owned()));
    }

    #[test]
    #[should_panic = "does not use $number"]
    fn a_name_takes_only_one_value() {
        let select = select_two().param("number", 1).param("text", "a");
        to_wire(select.param("number", 2));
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
        let configured = Statement::from_configured_sql("SELECT 1; SELECT 2".to_owned());
        assert!(configured.text_key().is_none());
        assert!(matches!(to_wire(configured), WireStatement::Bound(_)));
    }

    #[test]
    fn statements_have_the_same_key_only_if_they_have_the_same_text() {
        let key = |number: i32| select_two().param("number", number).text_key();
        assert!(key(1) == key(1) && key(1) != key(2));

        let swapped = select_two().param("text", 1_i32);
        assert!(swapped.text_key() != key(1));
    }
}
