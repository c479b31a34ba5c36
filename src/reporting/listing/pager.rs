//! Reads a list in chunks, and merges the rows of several services in order.

use std::time::{Duration, Instant};

use super::{PageStart, PagedList};
use crate::base::cursor::{CursorKey, PageCursor};
use crate::error::Result;
use crate::output::format::{ColumnSelection, Layout};
use crate::session::context::Context;
use crate::store::{DecodedRow, Store};

/// The number of rows that the first transaction of a long list fetches.
const CHUNK_SIZE: u64 = 500;
/// The number that later ones may grow to, which bounds the memory of any list.
pub(super) const MAX_CHUNK_SIZE: u64 = 8_000;
const CHUNK_GROWTH: u64 = 4;
/// A chunk that has taken longer doesn't grow, because on a slow link the next one could reach the
/// default statement timeout.
const QUICK_CHUNK_TIME: Duration = Duration::from_secs(6);

/// Visits every row of a list, without printing any.
pub async fn for_each<L: PagedList>(
    context: &mut Context<'_>,
    list: &mut L,
    mut visit: impl FnMut(&L::Row),
) -> Result<()> {
    let mut pager = Pager::new(context, list, None, CHUNK_SIZE)?;

    loop {
        let chunk = pager.fetch(&mut context.store, list).await?;
        for (_, row) in &chunk.rows {
            if list.matches_filter(row) {
                visit(row);
            }
        }

        match chunk.rows.last() {
            Some((service, row)) if !chunk.is_last => {
                pager.advance(list.key(row), service);
            }
            _ => return Ok(()),
        }
    }
}

/// The beginning of a list, as values.
pub struct FirstLines<T> {
    pub lines: Vec<T>,
    /// Whether rows are missing, because they are beyond the limit or can't be read.
    pub is_incomplete: bool,
}

/// Fetches the first `limit` lines of a list, with the data that its table for people needs.
pub async fn fetch_first<L: PagedList>(
    store: &mut Store,
    list: &mut L,
    limit: usize,
) -> Result<FirstLines<L::Line>> {
    let mut pager = Pager {
        after: None,
        columns: Layout::default().select_columns(list.kind())?,
        service_prefix: String::new(),
        chunk_size: limit as u64,
    };
    let mut first = FirstLines {
        lines: Vec::new(),
        is_incomplete: false,
    };

    loop {
        let chunk = pager.fetch(store, list).await?;
        for (service, row) in chunk.rows {
            pager.advance(list.key(&row), &service);
            if !list.matches_filter(&row) {
                continue;
            }
            if first.lines.len() == limit {
                first.is_incomplete = true;
                return Ok(first);
            }

            match list.to_line(row) {
                DecodedRow::Read(line) => first.lines.push(line),
                DecodedRow::Unreadable(_) => first.is_incomplete = true,
            }
        }

        if chunk.is_last {
            return Ok(first);
        }
    }
}

/// Reads a list in chunks, each in a transaction of its own.
pub(super) struct Pager<K> {
    /// The key of the last row that was read, and the prefixed name of its service.
    after: Option<(K, String)>,
    columns: ColumnSelection,
    /// The prefix for the name of a service in a cursor.
    service_prefix: String,
    /// The number of rows to fetch at a time.
    chunk_size: u64,
}

pub(super) struct Chunk<R> {
    /// Each row with the name of its service.
    pub rows: Vec<(String, R)>,
    pub is_last: bool,
}

impl<K: CursorKey> Pager<K> {
    /// Begins after the cursor `after`. The first chunk has at most `limit` rows.
    pub fn new<L: PagedList<Key = K>>(
        context: &Context<'_>,
        list: &L,
        after: Option<(K, String)>,
        limit: u64,
    ) -> Result<Self> {
        Ok(Self {
            after,
            columns: context.console.layout().select_columns(list.kind())?,
            service_prefix: context.cursor_prefix(),
            chunk_size: limit.min(CHUNK_SIZE),
        })
    }

    pub fn advance(&mut self, key: K, service: &str) -> &(K, String) {
        self.after
            .insert((key, format!("{}{service}", self.service_prefix)))
    }

    pub fn cursor(&self) -> Option<String> {
        let (key, cursor_service) = self.after.as_ref()?;
        Some(PageCursor::encode(key, cursor_service).to_string())
    }

    /// Fetches the next chunk. Each is larger than the one before, because the server may have to
    /// scan the whole table for every chunk.
    pub async fn fetch<L: PagedList<Key = K>>(
        &mut self,
        store: &mut Store,
        list: &mut L,
    ) -> Result<Chunk<L::Row>> {
        let started_at = Instant::now();
        let rows = self.fetch_rows(store, list).await?;
        let is_last = rows.len() as u64 <= self.chunk_size;

        if started_at.elapsed() < QUICK_CHUNK_TIME {
            self.chunk_size = (self.chunk_size * CHUNK_GROWTH).min(MAX_CHUNK_SIZE);
        }
        Ok(Chunk { rows, is_last })
    }

    /// Fetches rows across all services in scope, with one extra row if more follow.
    async fn fetch_rows<L: PagedList<Key = K>>(
        &self,
        store: &mut Store,
        list: &mut L,
    ) -> Result<Vec<(String, L::Row)>> {
        let limit = i64::try_from(self.chunk_size + 1).unwrap_or(i64::MAX);

        if !list.needs_service() {
            let after = self.after.as_ref().map(|(key, _)| PageStart {
                key: key.clone(),
                inclusive: false,
            });
            let rows = store
                .read_without_service(async |tx| {
                    list.fetch_page(tx, after.as_ref(), limit, &self.columns)
                        .await
                })
                .await?;
            return Ok(rows.into_iter().map(|row| (String::new(), row)).collect());
        }

        let pages = store
            .read_each(async |tx| {
                let service = list.source_schema(tx.capabilities());
                let after = self.after.as_ref().map(|(key, cursor_service)| PageStart {
                    key: key.clone(),
                    inclusive: format!("{}{service}", self.service_prefix) > *cursor_service,
                });
                let rows = list
                    .fetch_page(tx, after.as_ref(), limit, &self.columns)
                    .await?;
                Ok((service, rows))
            })
            .await?;

        let mut rows = Vec::new();
        for (service, page) in pages {
            rows.extend(page.into_iter().map(|row| (service.clone(), row)));
        }
        if store.scope().covers_several() {
            rows.sort_by_cached_key(|(service, row)| (list.key(row), service.clone()));
            rows.dedup_by(|(service, row), (previous_service, previous)| {
                service == previous_service && list.key(row) == list.key(previous)
            });
            rows.truncate(usize::try_from(limit).unwrap_or(usize::MAX));
        }
        Ok(rows)
    }
}
