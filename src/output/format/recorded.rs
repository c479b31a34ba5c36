//! Stores a report as cells, so that it can be merged with the same report from other databases.

use std::cmp::Ordering;
use std::collections::BTreeSet;
use std::io;

use super::{
    Cell, Column, Layout, PageInfo, ReportKind, ReportOutline, ReportWriter, Summary, table,
};
use crate::base::cursor::PageCursor;
use crate::error::{Error, Result};

#[derive(Debug)]
pub struct RecordedReport {
    pub outline: ReportOutline,
    /// Each row has a cell for each column of the outline.
    pub rows: Vec<Vec<Cell>>,
    /// The sort position of each row. Empty unless the report is paginated.
    pub(super) cursors: Vec<PageCursor>,
    /// Orders two cursors by the list's sort key.
    pub(super) compare: fn(&PageCursor, &PageCursor) -> Ordering,
    pub page: Option<PageInfo>,
    /// How many rows earlier parts of a streamed report have printed, with its header.
    pub rows_before: u64,
    pub summary: Summary,
}

impl RecordedReport {
    /// The column that [`merge`](Self::merge) puts first.
    pub const PROFILE: Column =
        Column::new("profile", "fleet profile that the row comes from").no_truncate();

    pub(super) fn new(outline: ReportOutline) -> Self {
        Self {
            outline,
            rows: Vec::new(),
            cursors: Vec::new(),
            compare: |_, _| Ordering::Equal,
            page: None,
            rows_before: 0,
            summary: Summary::new(),
        }
    }

    pub fn from_rows<R>(kind: &ReportKind<R>, rows: &[R]) -> Self {
        let cells = |row| kind.all_columns().map(|field| (field.cell)(row)).collect();
        Self {
            rows: rows.iter().map(cells).collect(),
            ..Self::new(kind.outline())
        }
    }

    /// Lets a terminal abbreviate the ids of the rows before they are written.
    pub fn add_ids(&self, layout: &mut Layout) {
        table::add_ids(&self.outline.columns, &self.rows, layout);
    }

    /// Builds a merged report from rows that each name their profile.
    pub fn by_profile<R>(
        kind: &ReportKind<R>,
        rows: &[R],
        profile: fn(&R) -> Option<&str>,
    ) -> Self {
        let mut parts = Vec::new();
        for row in rows {
            let name = profile(row).unwrap_or_default().to_owned();
            parts.push((name, Self::from_rows(kind, std::slice::from_ref(row))));
        }
        Self::merge(kind.outline(), parts)
    }

    pub fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    /// The profile of the first row of a merged report.
    pub fn first_profile(&self) -> Option<&str> {
        match self.rows.first()?.first()? {
            Cell::Text(profile) => Some(profile),
            _ => None,
        }
    }

    /// Merges the reports of several profiles. Paginated reports are combined into one sorted page
    /// with a single cursor.
    pub fn merge(mut outline: ReportOutline, parts: Vec<(String, Self)>) -> Self {
        let pages = || parts.iter().filter_map(|(_, part)| part.page.as_ref());
        let limit = pages().map(|page| page.limit).min();
        let any_part_has_more = pages().any(|page| page.next.is_some());
        let total = pages().map(|page| page.total).sum();
        let is_requested = pages().any(|page| page.is_requested);

        outline.columns.insert(0, Self::PROFILE);
        let mut merged = Self::new(outline);
        for (profile, part) in parts.into_iter().filter(|(_, part)| !part.is_empty()) {
            for mut row in part.rows {
                row.insert(0, Cell::text(&profile));
                merged.rows.push(row);
            }
            merged.cursors.extend(part.cursors);
            merged.compare = part.compare;
        }

        if let Some(limit) = limit {
            merged.page = Some(PageInfo {
                total,
                is_requested,
                ..merged.keep_first_page(limit, any_part_has_more)
            });
        }
        merged
    }

    /// Drops the rows that `seen` has, and adds the others to it. Only rows that name their service
    /// can be told from those of another.
    pub fn drop_repeated_rows(&mut self, seen: &mut BTreeSet<String>) {
        if self.outline.columns.iter().all(|it| it.key != "service") {
            return;
        }

        let keys = Vec::from_iter(self.rows.iter().map(|row| format!("{row:?}")));
        let mut is_new = keys.iter().map(|key| !seen.contains(key));
        let mut is_new_cursor = is_new.clone();
        self.rows.retain(|_| is_new.next() == Some(true));
        self.cursors.retain(|_| is_new_cursor.next() == Some(true));

        if let Some(page) = &mut self.page
            && self.rows.is_empty()
            && !keys.is_empty()
        {
            page.total = page.total.map(|_| 0);
        }
        seen.extend(keys);
    }

    fn keep_first_page(&mut self, limit: u64, any_part_has_more: bool) -> PageInfo {
        debug_assert_eq!(
            self.cursors.len(),
            self.rows.len(),
            "each row of a page has a place"
        );

        let mut sorted: Vec<_> = self.cursors.drain(..).zip(self.rows.drain(..)).collect();
        sorted.sort_by(|(left, _), (right, _)| (self.compare)(left, right));
        let has_more = any_part_has_more || sorted.len() as u64 > limit;

        sorted.truncate(usize::try_from(limit).unwrap_or(usize::MAX));
        for (cursor, row) in sorted {
            self.cursors.push(cursor);
            self.rows.push(row);
        }

        let next = if has_more {
            self.cursors.last().map(PageCursor::to_string)
        } else {
            None
        };
        PageInfo {
            limit,
            count: self.rows.len() as u64,
            next,
            ..PageInfo::default()
        }
    }

    /// Renders the report to a string, as it would be printed.
    pub fn render(self, layout: &Layout) -> Result<String> {
        let mut text = Vec::new();
        let selection = layout.select_outline_columns(self.outline.clone())?;
        let mut layout = layout.clone();
        let writer = ReportWriter::new(&mut text, selection, &mut layout);
        self.write(writer)
            .map_err(|error| Error::bug("a report could not be formatted").because(error))?;

        Ok(String::from_utf8_lossy(&text).into_owned())
    }

    pub fn write(self, mut writer: ReportWriter<'_>) -> io::Result<()> {
        writer.take_over(&self);
        for row in self.rows {
            writer.write_cells(row)?;
        }
        writer.finish(self.page.as_ref(), &self.summary)
    }
}
