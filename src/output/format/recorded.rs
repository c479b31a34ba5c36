//! A report that is kept as cells, so that it can be merged with the same report of other
//! databases.

use std::cmp::Ordering;
use std::io;

use super::{Cell, Column, Kind, Layout, Outline, Page, Summary, Writer};
use crate::base::cursor::Cursor;
use crate::error::{Error, Result};

#[derive(Debug)]
pub struct Recorded {
    pub outline: Outline,
    pub(super) rows: Vec<Vec<Cell>>,
    /// The sort position of each row. Empty unless the report is a list with pages.
    pub(super) places: Vec<Cursor>,
    pub(super) compare: fn(&Cursor, &Cursor) -> Ordering,
    pub page: Option<Page>,
    pub summary: Summary,
}

impl Recorded {
    /// The column that [`merge`](Self::merge) puts first.
    pub const PROFILE: Column =
        Column::new("profile", "fleet profile that the row comes from").whole();

    pub(super) fn new(outline: Outline) -> Self {
        let (rows, places, summary) = Default::default();
        Self {
            outline,
            rows,
            places,
            compare: |_, _| Ordering::Equal,
            page: None,
            summary,
        }
    }

    pub fn of<R>(kind: &Kind<R>, rows: &[R]) -> Self {
        let cells = |row| kind.columns.iter().map(|field| (field.cell)(row)).collect();
        Self {
            rows: rows.iter().map(cells).collect(),
            ..Self::new(kind.outline())
        }
    }

    /// Builds a merged report from rows that each name their profile.
    pub fn by_profile<R>(kind: &Kind<R>, rows: &[R], profile: fn(&R) -> Option<&str>) -> Self {
        let part = |row| {
            (
                profile(row).unwrap_or_default().to_owned(),
                Self::of(kind, std::slice::from_ref(row)),
            )
        };
        Self::merge(kind.outline(), rows.iter().map(part).collect())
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

    /// Merges the reports of several profiles. Pages become one page, in the order of the list and
    /// with one cursor.
    pub fn merge(mut outline: Outline, parts: Vec<(String, Self)>) -> Self {
        outline.columns.insert(0, Self::PROFILE);
        let mut merged = Self::new(outline);
        let pages = || parts.iter().filter_map(|(_, part)| part.page.as_ref());
        let limit = pages().map(|page| page.limit).min();
        let a_part_has_more = pages().any(|page| page.next.is_some());

        for (profile, part) in parts.into_iter().filter(|(_, part)| !part.is_empty()) {
            let labelled = |row: Vec<Cell>| [Cell::text(&profile)].into_iter().chain(row).collect();
            merged.rows.extend(part.rows.into_iter().map(labelled));
            merged.places.extend(part.places);
            merged.compare = part.compare;
        }

        if let Some(limit) = limit {
            merged.keep_first(limit, a_part_has_more);
        }

        merged
    }

    fn keep_first(&mut self, limit: u64, more: bool) {
        debug_assert_eq!(
            self.places.len(),
            self.rows.len(),
            "each row of a page has a place"
        );

        let mut placed: Vec<_> = self.places.drain(..).zip(self.rows.drain(..)).collect();
        placed.sort_by(|(one, _), (other, _)| (self.compare)(one, other));
        let more = more || placed.len() as u64 > limit;
        (self.places, self.rows) = placed
            .into_iter()
            .take(usize::try_from(limit).unwrap_or(usize::MAX))
            .unzip();

        let next = self.places.last().filter(|_| more).map(Cursor::to_string);
        self.page = Some(Page {
            limit,
            count: self.rows.len() as u64,
            next,
        });
    }

    /// The report as it would be printed.
    pub fn render(self, layout: &Layout) -> Result<String> {
        let mut text = Vec::new();
        let writer = Writer::new(
            &mut text,
            layout.choose(self.outline.clone())?,
            layout.clone(),
        );
        self.write(writer)
            .map_err(|error| Error::bug("a report could not be formatted").because(error))?;

        Ok(String::from_utf8_lossy(&text).into_owned())
    }

    pub fn write(self, mut writer: Writer<'_>) -> io::Result<()> {
        self.rows
            .into_iter()
            .try_for_each(|row| writer.cells(row))?;
        writer.finish(self.page.as_ref(), &self.summary)
    }
}
