//! A statement with its arguments. It is sent unnamed, so that it works behind a pooler in transaction mode.

use std::borrow::Cow;

use sqlx::error::BoxDynError;
use sqlx::postgres::PgArguments;
use sqlx::{Arguments, AssertSqlSafe, Encode, Postgres, Type};

use super::depth::Cut;
use super::failure::failure;
use super::read::ReadTx;
use crate::error::Result;

/// What the driver sends.
type Query = sqlx::query::Query<'static, Postgres, PgArguments>;

/// SQL from our own files, joined or as it stands.
pub(in crate::store) type Sql = Cow<'static, str>;

/// A statement that a transaction fits to the service's schema and sends.
pub(in crate::store) struct Statement {
    sql: Sql,
    verbatim: bool,
    arguments: Result<PgArguments, BoxDynError>,
}

/// Begins a statement from the `.sql` files.
pub(in crate::store) fn statement(sql: impl Into<Sql>) -> Statement {
    Statement { sql: sql.into(), verbatim: false, arguments: Ok(PgArguments::default()) }
}

/// Begins a statement for a bare connection, which knows no schema.
pub(in crate::store) fn bare(sql: &'static str) -> Query {
    sqlx::query(sql).persistent(false)
}

impl Statement {
    /// Begins a statement with SQL of the user. It is not fitted, because the user's tables may be named like shapes.
    pub fn configured(sql: String) -> Self {
        Self { verbatim: true, ..statement(sql) }
    }

    /// Stops the statement's scan at `cut`.
    pub fn up_to(mut self, cut: Option<Cut>) -> Self {
        if let Some(cut) = cut {
            self.sql = cut.apply(&self.sql).into();
        }
        self
    }

    /// Adds the next argument. If it cannot be encoded, sending the statement fails.
    pub fn bind<'v>(mut self, value: impl Encode<'v, Postgres> + Type<Postgres>) -> Self {
        if let Ok(arguments) = &mut self.arguments
            && let Err(error) = arguments.add(value)
        {
            self.arguments = Err(error);
        }
        self
    }
}

impl ReadTx<'_> {
    /// Sends the pending settings, and returns the statement as the driver takes it.
    pub(super) async fn prepare(&mut self, doing: &str, statement: Statement) -> Result<Query> {
        self.settle().await?;
        let Statement { sql, verbatim, arguments } = statement;
        let arguments = arguments.map_err(|error| failure(doing, sqlx::Error::Encode(error)))?;
        let sql = if verbatim { sql.into_owned() } else { self.fitted(&sql) };
        Ok(sqlx::query_with(AssertSqlSafe(sql), arguments).persistent(false))
    }
}
