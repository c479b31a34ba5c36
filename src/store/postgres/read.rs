//! The read-only transaction, and the decoding of rows.

use std::fmt;
use std::time::Duration;

use sqlx::postgres::PgRow;
use sqlx::{Either, FromRow, Row};
use uuid::Uuid;

use super::argument::ServiceName;
use super::batch::CommandQueue;
use super::catalog::Capabilities;
use super::depth::ScanBounds;
use super::failure::convert_error;
use super::notes::SharedNotes;
use super::prefetch::PrefetchedResults;
use super::remembered::RememberedReads;
use super::session::{SqlRewriter, StoreTimeouts, queue_settings};
use super::silence::Channel;
use super::statement::Statement;
use super::waits::ServerWait;
use crate::base::instant::Instant;
use crate::error::{Error, Result};

/// A transaction in which the server itself refuses every change, and which is always rolled back.
///
/// There is no way to get at the connection, so nothing outside this layer can run a statement:
///
/// ```compile_fail
/// # async fn leak(tx: &mut whizbang::testing::ReadTx<'_>) {
/// let channel = &mut tx.channel;
/// # }
/// ```
///
/// No repository function that changes rows accepts it:
///
/// ```compile_fail
/// # async fn change(tx: &mut whizbang::testing::ReadTx<'_>) {
/// use whizbang::testing::{tables::WorkTable, work_rows};
/// work_rows::lock(tx, WorkTable::Outbox, &[], true).await;
/// # }
/// ```
pub struct ReadTx<'c> {
    pub(in crate::store) channel: Channel<'c>,
    pub(in crate::store) capabilities: Capabilities,
    pub(in crate::store) rewrite: SqlRewriter,
    pub(in crate::store) now: Instant,
    pub(in crate::store) queue: CommandQueue,
    pub(in crate::store) prefetched: PrefetchedResults,
    /// Whether the server refuses changes and row locks.
    pub(in crate::store) is_read_only: bool,
    /// Whether a failure aborted the transaction.
    pub(in crate::store) is_aborted: bool,
    pub(in crate::store) bounds: ScanBounds,
    /// The tables and functions that optional checks were not allowed to use.
    pub(in crate::store) denied_objects: SharedNotes,
    /// This is `None` in a change that may commit.
    pub(in crate::store) remembered: Option<RememberedReads>,
    pub(in crate::store) wait: ServerWait,
}

/// Implements `FromRow` for a domain type, so that the domain layer need not depend on the
/// database.
///
/// The field names must match the SQL column names. Each field is read from the column of the same
/// name, so renaming only one of them still compiles but fails at run time.
macro_rules! columns {
    ($type:ty { $($column:ident),+ $(,)? }) => {
        impl sqlx::FromRow<'_, sqlx::postgres::PgRow> for $type {
            fn from_row(row: &sqlx::postgres::PgRow) -> Result<Self, sqlx::Error> {
                Ok(Self { $($column: sqlx::Row::try_get(row, stringify!($column))?),+ })
            }
        }
    };
}
pub(in crate::store) use columns;

/// A row, or a placeholder if it cannot be decoded, so that one bad row never hides a whole list.
#[derive(Clone, Debug)]
pub enum DecodedRow<T> {
    Read(T),
    /// A row of which only the id could be decoded.
    Unreadable(UnreadableRow),
}

/// A row that cannot be decoded.
#[derive(Clone, Debug)]
pub struct UnreadableRow {
    pub id: Uuid,
    /// The decoding error, which names the column.
    pub reason: String,
}

impl<T> DecodedRow<T> {
    pub fn map<U>(self, convert: impl FnOnce(T) -> U) -> DecodedRow<U> {
        match self {
            Self::Read(value) => DecodedRow::Read(convert(value)),
            Self::Unreadable(unreadable) => DecodedRow::Unreadable(unreadable),
        }
    }

    pub fn into_read(self) -> Option<T> {
        match self {
            Self::Read(value) => Some(value),
            Self::Unreadable(_) => None,
        }
    }

    pub fn as_read(&self) -> Option<&T> {
        match self {
            Self::Read(value) => Some(value),
            Self::Unreadable(_) => None,
        }
    }

    /// Separates the decoded rows from the unreadable ones.
    pub fn split(rows: Vec<Self>) -> (Vec<T>, Vec<UnreadableRow>) {
        let mut values = Vec::new();
        let mut unreadable = Vec::new();
        for row in rows {
            match row {
                Self::Read(value) => values.push(value),
                Self::Unreadable(row) => unreadable.push(row),
            }
        }
        (values, unreadable)
    }
}

impl<T> DecodedRow<T>
where
    T: for<'r> FromRow<'r, PgRow>,
{
    /// Decodes a row. Fails only if not even the id can be decoded.
    fn from_row(row: &PgRow, id_column: &str) -> Result<Self, sqlx::Error> {
        match T::from_row(row) {
            Ok(value) => Ok(Self::Read(value)),
            Err(error) => Ok(Self::Unreadable(UnreadableRow {
                id: row.try_get(id_column)?,
                reason: error.to_string(),
            })),
        }
    }
}

impl fmt::Display for UnreadableRow {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "row {} could not be read: {}", self.id, self.reason)
    }
}

/// Decodes rows, and fails if any of them cannot be decoded.
pub(in crate::store) fn read<T>(error_context: &str, rows: &[PgRow]) -> Result<Vec<T>>
where
    T: for<'r> FromRow<'r, PgRow>,
{
    rows.iter()
        .map(|row| T::from_row(row).map_err(|error| convert_error(error_context, error)))
        .collect()
}

/// Decodes the ids in the first column of `rows`.
pub(in crate::store) fn decode_ids<C: FromIterator<Uuid>>(
    error_context: &str,
    rows: &[PgRow],
) -> Result<C> {
    rows.iter()
        .map(|row| {
            row.try_get(0)
                .map_err(|error| convert_error(error_context, error))
        })
        .collect()
}

/// Decodes rows, with a placeholder for each that cannot be decoded.
pub(in crate::store) fn decode_each<T>(
    error_context: &str,
    id_column: &str,
    rows: &[PgRow],
) -> Result<Vec<DecodedRow<T>>>
where
    T: for<'r> FromRow<'r, PgRow>,
{
    rows.iter()
        .map(|row| {
            DecodedRow::from_row(row, id_column)
                .map_err(|error| convert_error(error_context, error))
        })
        .collect()
}

/// Like [`decode_each`], but pairs each row with a key that can always be read.
pub(in crate::store) fn decode_keyed<K, T>(
    error_context: &str,
    id_column: &str,
    rows: &[PgRow],
) -> Result<Vec<(K, DecodedRow<T>)>>
where
    K: for<'r> FromRow<'r, PgRow>,
    T: for<'r> FromRow<'r, PgRow>,
{
    rows.iter()
        .map(|row| Ok((K::from_row(row)?, DecodedRow::from_row(row, id_column)?)))
        .collect::<Result<_, sqlx::Error>>()
        .map_err(|error| convert_error(error_context, error))
}

impl ReadTx<'_> {
    pub fn capabilities(&self) -> &Capabilities {
        &self.capabilities
    }

    /// The server's clock at the start of the transaction.
    pub fn now(&self) -> Instant {
        self.now
    }

    /// Whether a failure aborted the transaction.
    pub fn is_aborted(&self) -> bool {
        self.is_aborted
    }

    /// The service's schema, as an argument.
    pub(in crate::store) fn service(&self) -> ServiceName {
        ServiceName(self.capabilities.service.clone())
    }

    /// Converts a driver error and marks the transaction as aborted.
    pub(super) fn abort_with(&mut self, error_context: &str, error: sqlx::Error) -> Error {
        self.is_aborted = true;
        self.queue = CommandQueue::default();
        convert_error(error_context, error)
    }

    /// Sets the timeout for each later statement.
    pub async fn set_timeout(&mut self, timeout: Duration) -> Result<()> {
        self.batch("set a timeout", [Statement::set_timeout(timeout)])
            .await
            .map(drop)
    }

    /// Queues the settings again after the transaction has ended, because the next batch runs as
    /// its own transaction.
    pub(in crate::store) fn requeue_settings(&mut self, timeouts: StoreTimeouts) {
        self.queue = queue_settings(&self.capabilities, timeouts);
    }

    /// Runs a statement and decodes all of its rows.
    pub(in crate::store) async fn fetch_all<T>(
        &mut self,
        error_context: &str,
        statement: Statement,
    ) -> Result<Vec<T>>
    where
        T: for<'r> FromRow<'r, PgRow>,
    {
        read(
            error_context,
            &self.fetch_raw(error_context, statement).await?,
        )
    }

    /// Runs a statement and collects the ids in its first column.
    pub(in crate::store) async fn fetch_ids<C: FromIterator<Uuid>>(
        &mut self,
        error_context: &str,
        statement: Statement,
    ) -> Result<C> {
        decode_ids(
            error_context,
            &self.fetch_raw(error_context, statement).await?,
        )
    }

    /// Streams a statement's rows to `on_row`, so that they are never all in memory. The rows are
    /// transferred in binary format, which is faster to decode.
    pub(in crate::store) async fn for_each_row<T>(
        &mut self,
        error_context: &str,
        statement: Statement,
        mut on_row: impl FnMut(T),
    ) -> Result<()>
    where
        T: for<'r> FromRow<'r, PgRow>,
    {
        self.allow_slow_transfer();
        self.flush(error_context).await?;
        let started_at = std::time::Instant::now();
        let query = statement
            .into_bound(self.rewrite, &self.capabilities)
            .into_query()
            .map_err(|error| convert_error(error_context, error))?;

        let decode = |reply: Either<_, PgRow>| {
            if let Some(row) = reply.right() {
                on_row(T::from_row(&row)?);
            }
            Ok(())
        };
        if let Err(error) = self.channel.for_each_reply(query, decode).await {
            return Err(self.abort_with(error_context, error));
        }

        self.end_slow_transfer();
        tracing::debug!(elapsed = ?started_at.elapsed(), "{error_context}");
        Ok(())
    }

    /// Runs a statement and decodes its rows, with a placeholder for each that cannot be decoded.
    pub(in crate::store) async fn fetch_lenient<T>(
        &mut self,
        error_context: &str,
        id_column: &str,
        statement: Statement,
    ) -> Result<Vec<DecodedRow<T>>>
    where
        T: for<'r> FromRow<'r, PgRow>,
    {
        decode_each(
            error_context,
            id_column,
            &self.fetch_raw(error_context, statement).await?,
        )
    }

    /// Like [`fetch_lenient`](Self::fetch_lenient), but pairs each row with a key that always
    /// decodes, such as its sort position.
    pub(in crate::store) async fn fetch_keyed<K, T>(
        &mut self,
        error_context: &str,
        id_column: &str,
        statement: Statement,
    ) -> Result<Vec<(K, DecodedRow<T>)>>
    where
        K: for<'r> FromRow<'r, PgRow>,
        T: for<'r> FromRow<'r, PgRow>,
    {
        decode_keyed(
            error_context,
            id_column,
            &self.fetch_raw(error_context, statement).await?,
        )
    }

    /// Runs a statement that always returns one row, and decodes that row.
    pub(in crate::store) async fn fetch_one<T>(
        &mut self,
        error_context: &str,
        statement: Statement,
    ) -> Result<T>
    where
        T: for<'r> FromRow<'r, PgRow>,
    {
        self.fetch_optional(error_context, statement)
            .await?
            .ok_or_else(|| convert_error(error_context, sqlx::Error::RowNotFound))
    }

    /// Runs a statement and decodes its first row, if any.
    pub(in crate::store) async fn fetch_optional<T>(
        &mut self,
        error_context: &str,
        statement: Statement,
    ) -> Result<Option<T>>
    where
        T: for<'r> FromRow<'r, PgRow>,
    {
        let rows = self.fetch_raw(error_context, statement).await?;
        rows.first()
            .map(|row| T::from_row(row).map_err(|error| convert_error(error_context, error)))
            .transpose()
    }

    /// Like [`fetch_all`](Self::fetch_all), but gives up and returns `None` after half a second.
    /// Use it for optional information.
    pub(in crate::store) async fn fetch_if_quick<T>(
        &mut self,
        error_context: &str,
        statement: Statement,
    ) -> Result<Option<Vec<T>>>
    where
        T: for<'r> FromRow<'r, PgRow>,
    {
        self.fetch_with_timeout(None, error_context, statement)
            .await
    }

    /// Like [`fetch_if_quick`](Self::fetch_if_quick), with a custom timeout.
    pub(in crate::store) async fn fetch_with_timeout<T>(
        &mut self,
        timeout: Option<Duration>,
        error_context: &str,
        statement: Statement,
    ) -> Result<Option<Vec<T>>>
    where
        T: for<'r> FromRow<'r, PgRow>,
    {
        let [rows] = self
            .batch_with_timeout(error_context, timeout, [statement])
            .await?;
        rows.map(|rows| read(error_context, &rows)).transpose()
    }

    /// Runs a statement and returns its rows without decoding them.
    pub(in crate::store) async fn fetch_raw(
        &mut self,
        error_context: &str,
        statement: Statement,
    ) -> Result<Vec<PgRow>> {
        let [rows] = self.batch(error_context, [statement]).await?;
        Ok(rows)
    }
}
