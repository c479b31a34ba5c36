//! Paginates sagas. The configured queries return them in any order, so each page needs a full
//! scan.

use crate::base::cursor::{CursorKey, PageCursor};
use crate::error::{Error, Result};
use crate::output::format::{PageInfo, ReportKind, Summary};
use crate::output::terminal::output_error;
use crate::reporting::listing::PageArgs;
use crate::session::context::Context;

/// The buffer is not sorted and truncated until it has more rows than this.
const MIN_BUFFERED_ROWS: usize = 1_000;
/// The lines around the rows: the totals, the notes, the next steps and the prompt.
const OTHER_SCREEN_LINES: usize = 16;

/// The sort key of a saga.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct SagaSortKey {
    /// The name of the sort order.
    pub order: String,
    /// Orders the sagas before their rank does. It is not part of a cursor, so it must be 0 on a
    /// page whose cursor is printed.
    pub tier: u8,
    /// Smaller ranks come first.
    pub rank: i64,
    /// The kind of saga.
    pub kind: String,
    pub saga_id: String,
}

impl CursorKey for SagaSortKey {
    fn to_parts(&self) -> Vec<String> {
        vec![
            self.order.clone(),
            self.rank.to_string(),
            self.kind.clone(),
            self.saga_id.clone(),
        ]
    }

    fn from_parts(parts: &[&str]) -> Option<Self> {
        let [order, rank, saga, saga_id] = parts else {
            return None;
        };

        Some(Self {
            order: (*order).to_owned(),
            tier: 0,
            rank: rank.parse().ok()?,
            kind: (*saga).to_owned(),
            saga_id: (*saga_id).to_owned(),
        })
    }
}

/// Collects the first rows after a cursor from an unordered stream. It buffers about two pages, or
/// [`MIN_BUFFERED_ROWS`] if that is more.
pub struct PageCollector<R> {
    /// The key and prefix of the cursor that the page starts after.
    after: Option<(SagaSortKey, String)>,
    /// The prefix for this page's cursors. See [`Context::cursor_prefix`].
    prefix: String,
    limit: u64,
    /// How many fit on a terminal. The next steps still consider the whole page.
    printed_limit: u64,
    is_requested: bool,
    /// How many rows were added, including those that were dropped.
    total: u64,
    rows: Vec<(SagaSortKey, R)>,
}

impl<R> PageCollector<R> {
    /// Creates an empty collector. Fails if the cursor belongs to an order other than `order`.
    pub fn new(context: &Context<'_>, page_args: &PageArgs, order: &str) -> Result<Self> {
        let wrong_cursor =
            |message: String| Error::usage(message).hint("use a cursor printed by this same list");
        let after = page_args
            .after
            .as_ref()
            .map(PageCursor::decode::<SagaSortKey>)
            .transpose()
            .map_err(|error| wrong_cursor(error.to_string()))?;
        if let Some((key, _)) = &after
            && key.order != order
        {
            return Err(wrong_cursor(
                "the cursor is from a different list".to_owned(),
            ));
        }

        Ok(Self {
            after,
            prefix: context.cursor_prefix(),
            limit: page_args.limit(context.console.layout()),
            printed_limit: page_args.printed_limit(context.console.layout(), OTHER_SCREEN_LINES),
            is_requested: page_args.is_requested(),
            total: 0,
            rows: Vec::new(),
        })
    }

    pub fn add(&mut self, key: SagaSortKey, row: R) {
        if let Some((after, prefix)) = &self.after
            && (&key, &self.prefix) <= (after, prefix)
        {
            return;
        }

        self.total += 1;
        self.rows.push((key, row));
        if self.rows.len() > self.rows_to_keep().saturating_mul(2).max(MIN_BUFFERED_ROWS) {
            self.sort_and_truncate();
        }
    }

    /// One row more than the page, to tell whether more follow.
    fn rows_to_keep(&self) -> usize {
        usize::try_from(self.limit)
            .unwrap_or(usize::MAX)
            .saturating_add(1)
    }

    fn sort_and_truncate(&mut self) {
        self.rows.sort_by(|(a, _), (b, _)| a.cmp(b));
        self.rows.truncate(self.rows_to_keep());
    }

    /// The rows of the page, for adding what is too costly to find for every saga.
    pub fn page_mut(&mut self) -> Vec<&mut R> {
        self.sort_and_truncate();
        let page_size = self.rows_to_keep() - 1;
        let page = self.rows.iter_mut().take(page_size);
        page.map(|(_, row)| row).collect()
    }

    /// Prints the page and returns its number of rows. People see the `headline` above it.
    pub fn print(
        mut self,
        context: &mut Context<'_>,
        kind: &ReportKind<R>,
        summary: &Summary,
        headline: Option<String>,
    ) -> Result<u64> {
        self.limit = self.printed_limit;
        self.sort_and_truncate();
        let has_more = self.rows.len() == self.rows_to_keep();
        self.rows.truncate(self.rows_to_keep() - 1);

        let next = match self.rows.last() {
            Some((last, _)) if has_more => Some(PageCursor::encode(last, &self.prefix).to_string()),
            _ => None,
        };
        let page = PageInfo {
            limit: self.limit,
            count: self.rows.len() as u64,
            next,
            total: self.after.is_none().then_some(self.total),
            is_requested: self.is_requested,
        };

        if let Some(headline) = headline
            && page.count > 0
            && context.console.layout().shows_screen()
        {
            context.console.introduce_list(&headline);
        }
        let mut writer = context.console.begin_report(kind)?;
        for (key, row) in &self.rows {
            writer.record_position(key, &self.prefix);
            writer.write_row(kind, row).map_err(output_error)?;
        }
        writer.finish(Some(&page), summary).map_err(output_error)?;

        context.console.offer_next_page(&page);
        Ok(page.count)
    }
}
