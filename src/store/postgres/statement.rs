//! A query with its arguments, and the form in which it travels.
//!
//! Bound parameters cost two round trips. Text costs one, and can share it with other statements. A
//! statement therefore goes as text if all of its arguments have a literal (see [`Argument`]).
//! Neither form leaves anything in the session, so both work behind a pooler in transaction mode.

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
    LIMIT = ["SELECT set_config('statement_timeout', $1::text, true)"];
}

/// What the driver sends with bound parameters.
type BoundQuery = sqlx::query::Query<'static, Postgres, PgArguments>;

/// A statement that a transaction fits to the service's schema and sends.
#[derive(Clone)]
pub struct Statement {
    /// `None` for SQL from the configuration.
    query: Option<Query>,
    sql: Cow<'static, str>,
    arguments: Result<PgArguments, String>,
    /// The arguments as SQL, unless one of them has to be bound.
    literals: Option<Vec<String>>,
    cut: Option<ScanCutoff>,
    pub(super) doing: Option<&'static str>,
}

pub(in crate::store) fn statement(query: Query) -> Statement {
    Statement {
        query: Some(query),
        sql: query.text(),
        arguments: Ok(PgArguments::default()),
        literals: Some(Vec::new()),
        cut: None,
        doing: None,
    }
}

/// Like [`statement`], but sends nothing and returns no rows unless `condition` holds.
pub(in crate::store) fn statement_if(condition: bool, query: Query) -> Statement {
    statement(if condition { query } else { NOTHING })
}

/// Begins a statement for a bare connection, which knows no schema.
pub(in crate::store) fn bare(query: Query) -> BoundQuery {
    sqlx::query(AssertSqlSafe(without_comments(&query.text()))).persistent(false)
}

impl Statement {
    /// Begins a statement with SQL of the user. It is not fitted, because the user's tables may be
    /// named like shapes. It never goes as text, so the server accepts only a single statement.
    pub(in crate::store) fn configured(sql: String) -> Self {
        Self {
            query: None,
            sql: sql.into(),
            literals: None,
            ..statement(NOTHING)
        }
    }

    /// Sets the timeout for each later statement of the transaction.
    pub(in crate::store) fn set_timeout(limit: Duration) -> Self {
        statement(LIMIT).bind(i64::try_from(limit.as_millis().max(1)).unwrap_or(i64::MAX))
    }

    /// Adds the next argument. If it cannot be encoded, sending the statement fails.
    pub(in crate::store) fn bind<'v, V>(mut self, value: V) -> Self
    where
        V: Argument + Encode<'v, Postgres> + Type<Postgres>,
    {
        self.literals = self.literals.and_then(|mut literals| {
            literals.push(format!("({}::{})", value.literal()?, V::type_info().name()));
            Some(literals)
        });

        if let Ok(arguments) = &mut self.arguments
            && let Err(error) = arguments.add(value)
        {
            self.arguments = Err(error.to_string());
        }
        self
    }

    /// Stops the statement's scan of `outbox_part` or `dead_letters_part` at `cut`.
    pub(in crate::store) fn up_to(self, cut: Option<ScanCutoff>) -> Self {
        Self { cut, ..self }
    }

    /// Completes "could not .." for this statement, in a batch whose other statements do something
    /// else.
    pub(in crate::store) fn doing(self, doing: &'static str) -> Self {
        Self {
            doing: Some(doing),
            ..self
        }
    }

    /// Fills in a placeholder, such as `{table}`.
    pub(in crate::store) fn fill(self, placeholder: &str, sql: &str) -> Self {
        Self {
            sql: self.sql.replace(placeholder, sql).into(),
            ..self
        }
    }

    /// Turns `INSERT INTO table (columns) SELECT ..` into its query, which returns the rows instead
    /// of storing them.
    pub(in crate::store) fn without_insert(self) -> Self {
        let clause = self
            .sql
            .lines()
            .find(|line| line.split_whitespace().next() == Some("INSERT"))
            .unwrap_or_default()
            .to_owned();
        self.fill(&clause, "")
    }

    pub(in crate::store) fn is_declared_for(&self, table: &str) -> bool {
        self.query
            .is_some_and(|query| query.tables.contains(&table))
    }

    pub(in crate::store) fn ends_in(&self, part: &str) -> bool {
        self.sql.ends_with(part)
    }

    /// Whether the statement changes a setting of the transaction.
    pub(super) fn changes_setting(&self) -> bool {
        self.query.is_some_and(|query| query.name == LIMIT.name)
    }

    /// Whether the statement is run for its result.
    pub(super) fn returns_result(&self) -> bool {
        !self.changes_setting() && !self.sql.is_empty()
    }

    /// The SQL for a schema, with its parameters still open.
    pub(in crate::store) fn fitted(&self, fit: SqlRewriter, schema: &Capabilities) -> String {
        if self.query.is_some() {
            fit(&self.sql, schema, self.cut)
        } else {
            self.sql.to_string()
        }
    }

    /// The cheapest form in which the statement can be sent.
    pub(super) fn into_wire(self, fit: SqlRewriter, schema: &Capabilities) -> WireStatement {
        if self.query.is_some() && self.sql.is_empty() {
            return WireStatement::Text(String::new());
        }

        match &self.literals {
            Some(literals) => {
                WireStatement::Text(with_literals(&self.fitted(fit, schema), literals))
            }
            None => WireStatement::Bound(self.into_bound(fit, schema)),
        }
    }

    pub(super) fn into_bound(self, fit: SqlRewriter, schema: &Capabilities) -> BoundStatement {
        let mut sql = self.fitted(fit, schema);
        if self.query.is_some() {
            sql = without_comments(&sql);
        }

        BoundStatement {
            sql,
            arguments: self.arguments,
        }
    }
}

/// A statement as it is sent.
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

/// Comments are never sent, because the database's encoding may lack their characters.
pub(super) fn without_comments(sql: &str) -> String {
    with_literals(sql, &[])
}

/// Replaces the parameters of `sql` by `literals` and drops its comments. Quoted text stays as it
/// is.
pub(super) fn with_literals(sql: &str, literals: &[String]) -> String {
    let mut text = String::with_capacity(sql.len());
    let mut rest = sql;
    while let Some(at) = rest.find(['\'', '"', '-', '$']) {
        text.push_str(&rest[..at]);
        let (mark, after) = rest[at..].split_at(1);
        let length = match mark {
            "-" if after.starts_with('-') => after.find('\n').unwrap_or(after.len()),
            "-" => 0,
            "$" => after.bytes().take_while(u8::is_ascii_digit).count(),
            quote => after.find(quote).map_or(after.len(), |end| end + 1),
        };
        let token = &after[..length];

        let parameter = if mark == "$" {
            token.parse::<usize>().ok()
        } else {
            None
        };
        match parameter.and_then(|number| literals.get(number.checked_sub(1)?)) {
            Some(literal) => text.push_str(literal),
            None if mark == "-" && !token.is_empty() => {}
            None => text.extend([mark, token]),
        }

        rest = &after[length..];
    }

    text + rest
}

#[cfg(test)]
mod tests {
    use super::*;

    fn wire(statement: Statement) -> WireStatement {
        statement.into_wire(|sql, _, _| sql.to_owned(), &Capabilities::default())
    }

    #[test]
    fn parameters_are_replaced_only_in_code() {
        let sql = "-- $1 isn't here\nSELECT $2 - $1, '$1 -- it''s', \"$2\" -- $1\nWHERE $10";
        let text = with_literals(sql, &["one".to_owned(), "$1".to_owned()]);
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
            wire(select.clone().bind("o'b\\c")).text(),
            Some(r"SELECT (E'-4'::INT4), (E'o''b\\c'::TEXT)")
        );
        assert_eq!(wire(select.bind("typed".to_owned())).text(), None);
    }

    /// Only ASCII exists in every server encoding.
    #[test]
    fn our_sql_is_ascii() {
        fn files(folder: &std::path::Path) -> Vec<std::path::PathBuf> {
            let paths = std::fs::read_dir(folder)
                .unwrap()
                .map(|entry| entry.unwrap().path());
            paths
                .flat_map(|path| {
                    if path.is_dir() {
                        files(&path)
                    } else {
                        vec![path]
                    }
                })
                .collect()
        }

        for query in Query::all() {
            assert!(without_comments(&query.text()).is_ascii(), "{}", query.name);
        }

        let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR"));
        for path in files(&root.join("src/store"))
            .iter()
            .filter(|path| path.extension().unwrap() == "sql")
        {
            assert!(
                without_comments(&std::fs::read_to_string(path).unwrap()).is_ascii(),
                "{path:?}"
            );
        }

        // Migrations are sent with their comments.
        for path in files(&root.join("migrations/operator")) {
            assert!(
                std::fs::read_to_string(&path).unwrap().is_ascii(),
                "{path:?}"
            );
        }
    }

    #[test]
    fn configured_sql_never_goes_as_text() {
        assert_eq!(
            wire(Statement::configured("SELECT 1; SELECT 2".to_owned())).text(),
            None
        );
    }
}
