//! Keeps the results of costly reads while nothing is changed for real.
//!
//! A dry run plans its items for the trial, for the preview and for the comparison with a prompt.
//! A change that commits remembers nothing, because it has to read again under its locks.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use sqlx::FromRow;
use sqlx::postgres::PgRow;
use uuid::Uuid;

use super::query::Query;
use super::read::{ReadTx, read};
use super::statement::Statement;
use crate::error::Result;

/// Bounds the memory of a very large preview. Later results are read every time.
const MAX_ROWS: usize = 10_000;

/// Results by the name of their query and the ids that it asked about.
type Results = BTreeMap<(&'static str, Vec<Uuid>), Vec<PgRow>>;

#[derive(Clone, Default)]
pub(in crate::store) struct RememberedReads(Arc<Mutex<Results>>);

impl RememberedReads {
    fn lock(&self) -> MutexGuard<'_, Results> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl ReadTx<'_> {
    /// Makes the next reads go to the server again, as they must after a wait for a lock.
    pub fn refresh_reads(&self) {
        if let Some(reads) = &self.remembered {
            reads.lock().clear();
        }
    }

    pub(in crate::store) fn remembers(&self, query: Query, ids: &[Uuid]) -> bool {
        let reads = self.remembered.as_ref();
        reads.is_some_and(|reads| reads.lock().contains_key(&(query.name, ids.to_vec())))
    }

    /// Like [`fetch_all`](Self::fetch_all), but may return the rows that an earlier call got for the
    /// same query and ids.
    pub(in crate::store) async fn fetch_remembered<T>(
        &mut self,
        error_context: &str,
        (query, ids): (Query, Vec<Uuid>),
        statement: Statement,
    ) -> Result<Vec<T>>
    where
        T: for<'r> FromRow<'r, PgRow>,
    {
        let key = (query.name, ids);
        let reads = self.remembered.clone().unwrap_or_default();
        if let Some(rows) = reads.lock().get(&key) {
            return read(error_context, rows);
        }

        let [rows] = self.batch(error_context, [statement]).await?;
        let decoded = read(error_context, &rows);
        let mut results = reads.lock();
        if results.values().map(Vec::len).sum::<usize>() < MAX_ROWS {
            results.insert(key, rows);
        }
        decoded
    }
}
